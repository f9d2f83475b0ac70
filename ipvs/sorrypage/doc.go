// Package sorrypage is a sorry server that is built in: it answers the clients of a virtual server that has no server
// in rotation, with a page or a redirect.
//
// A [Server] listens for each virtual server at its IP, on a port of its own: [Destination]. The kernel forwards to it
// by NAT, as to any real server. So it needs no privilege, a web server on the director may have port 80, and the
// address is the same after a restart and on a second director.
//
// A request never waits for a disk, and each connection ends at a deadline, however slow the client.
package sorrypage
