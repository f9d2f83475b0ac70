// Package decision records the decisions of policy functions, and derives from the last good one which
// servers get clients while the function fails. Its functions are pure.
//
// A healthy server that the function passed over gets no clients.
package rotation
