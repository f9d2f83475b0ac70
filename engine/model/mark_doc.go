// Package marks has the rules for a server that several owners drain or keep in maintenance: which admin state is in
// effect, and which admin states a resume ends. Its functions are pure.
//
// A server is out of rotation while any owner has an admin state on it.
package model
