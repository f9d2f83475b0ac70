package hosttest

import (
	"net"
	"strings"
	"testing"
	"time"
)

// A Manager listens for messages, as systemd does.
type Manager struct {
	t    *testing.T
	conn *net.UnixConn
}

// NewManager listens on a socket until the test ends.
func NewManager(t *testing.T, addr string) *Manager {
	t.Helper()
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: addr, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return &Manager{t, conn}
}

// Receive waits for a message with a prefix, and returns it.
func (m *Manager) Receive(prefix string) string {
	m.t.Helper()
	m.conn.SetReadDeadline(time.Now().Add(time.Minute))
	var others []string
	for {
		text := make([]byte, 4096)
		n, err := m.conn.Read(text)
		if err != nil {
			m.t.Fatalf("waiting for %s: %v; received %q", prefix, err, others)
		}
		if strings.HasPrefix(string(text[:n]), prefix) {
			return string(text[:n])
		}
		others = append(others, string(text[:n]))
	}
}
