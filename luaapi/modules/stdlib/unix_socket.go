package stdlib

import (
	"context"
	"errors"
	"net"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

// networkOptions are the options of tcp and http that have no meaning for a Unix socket.
var networkOptions = []string{"source", "interface", "mark", "proxy", "proxy_protocol"}

// A unixSocket is a Unix socket that the policy may use. The zero unixSocket stands for the network.
type unixSocket struct {
	path string

	// own has the paths of the daemon's sockets, to which path must not lead.
	own []string
}

func (s unixSocket) isSet() bool { return s.path != "" }

// allowedSocket returns the socket at a path, or an error if the policy may not use it.
func allowedSocket(h *host.Host, path string) (unixSocket, error) {
	path, err := h.Allow.Socket(path)
	return unixSocket{path: path, own: h.Allow.OwnSockets}, err
}

// readSocketOption reads the option socket of http. Call it after reading the options for the network.
func readSocketOption(h *host.Host, f *args.Fields) unixSocket {
	if !f.Has("socket") {
		return unixSocket{}
	}
	socket, err := allowedSocket(h, f.String("socket", ""))
	if err != nil {
		f.Mistake("socket", "%v", err)
	}
	rejectNetworkOptions(f)
	return socket
}

// rejectNetworkOptions notes a mistake for each option that was read for the network, so that none is silently ignored.
func rejectNetworkOptions(f *args.Fields) {
	for _, name := range networkOptions {
		if f.Knows(name) && f.Has(name) {
			f.Mistake(name, "cannot be used with a Unix socket")
		}
	}
}

// dialHTTP is the dial function of an HTTP transport. It ignores the address, so no request can reach the network.
func (s unixSocket) dialHTTP(ctx context.Context, _, _ string) (net.Conn, error) {
	conn, err := host.DialUnix(ctx, s.path, s.own)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "unix", Err: err}
	}
	return conn, nil
}

// isOfUnixSocket reports whether a system call on a Unix socket has failed. The text of such an error has the socket's
// path, so its words say nothing about the cause.
func isOfUnixSocket(err error) bool {
	failed, ok := errors.AsType[*net.OpError](err)
	return ok && failed.Net == "unix"
}

// dialIn connects to the socket, or to its mock if there is a world. A test mocks it as it does any tcp.connect.
func (s unixSocket) dialIn(ctx context.Context, w *host.Mocks) (net.Conn, error) {
	if w != nil {
		return w.Dial(ctx, "tcp", s.path)
	}
	return host.DialUnix(ctx, s.path, s.own)
}
