package host

import (
	"context"
	"net"
	"net/http"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/engine/config"
)

// A Mocks takes the place of the network, of programs, of files and of the environment while a policy is
// tested. With one, nothing leaves the process.
type Mocks struct {
	HTTP http.RoundTripper

	// Dial connects by "tcp" or "udp".
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)

	// Call stands for any other function, such as "exec.run", with its arguments by name.
	Call func(ctx context.Context, name string, fields map[string]string) (check.Reply, error)

	// Simulate makes the checks and sources of a loaded policy ask the world. It may be nil.
	Simulate func(config.Config) config.Config

	// SuppliesDocuments is true if data.follow must fetch nothing, because a policy test gives it its documents.
	SuppliesDocuments bool

	Env  func(name string) (value string, set bool)
	Root string // the directory that stands for /

	// Witness observes the policies that are loaded once it is set. It may be nil.
	Witness *SimulationHooks
}

// A SimulatedConn is a connection of a [Mocks]. It is never encrypted.
type SimulatedConn interface {
	// Handshake returns why TLS would fail, or nil.
	Handshake() error
}

const simulatedKey = "luavs.simulated"

// MarkSimulated records that the policy of a VM lives in a [Mocks].
func MarkSimulated(L *lua.LState) { L.G.Registry.RawSetString(simulatedKey, lua.LTrue) }

// IsSimulated reports whether [MarkSimulated] was called. It is for readers that have no [Host].
func IsSimulated(L *lua.LState) bool {
	return L != nil && L.G.Registry.RawGetString(simulatedKey) == lua.LTrue
}

// File returns the file with an absolute path, or an error if the policy may not read it.
func (h *Host) File(path string) (AllowedFile, error) {
	file, err := h.Allow.File(path)
	if h.Mocks != nil {
		file.folder = h.Mocks.Root + file.folder
	}
	return file, err
}

type socketKey struct{}

// ThroughSocket is the simulated transport of a client that connects to the Unix socket at Path.
type ThroughSocket struct {
	Path string
	Next http.RoundTripper
}

// RoundTrip implements [http.RoundTripper].
func (s ThroughSocket) RoundTrip(r *http.Request) (*http.Response, error) {
	return s.Next.RoundTrip(r.WithContext(context.WithValue(r.Context(), socketKey{}, s.Path)))
}

// SocketOf returns the Unix socket of a simulated request, or "" if the request is for the network.
func SocketOf(r *http.Request) string {
	path, _ := r.Context().Value(socketKey{}).(string)
	return path
}

type unverifiedKey struct{}

// Unverified is the simulated transport of a client with verify = false.
type Unverified struct{ Next http.RoundTripper }

// RoundTrip implements [http.RoundTripper].
func (u Unverified) RoundTrip(r *http.Request) (*http.Response, error) {
	return u.Next.RoundTrip(r.WithContext(context.WithValue(r.Context(), unverifiedKey{}, true)))
}

// IsUnverified reports whether a simulated request accepts any certificate.
func IsUnverified(r *http.Request) bool { return r.Context().Value(unverifiedKey{}) != nil }
