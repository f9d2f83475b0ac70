// Package connect connects checks to their servers. A [Route] says which address to use, from which source and
// interface, with which firewall mark. A [Machine] says what the director itself does with the packets.
//
// A connection ends with the context of its run. Data that the server sent last is read before the close, so that the
// server sees no reset. The package judges no response.
package connect
