// Package marks has the rules for a server that several owners drain or keep in maintenance: which mark
// is in effect, and which marks a resume ends. Its functions are pure.
//
// A server is out of rotation while any owner has a mark on it.
package model
