package recorded

import (
	"net/netip"
	"testing"

	"luavs/internal/testkit/servertest"
)

// A Server is a real server on one port, for TCP, UDP or both. Its answers must depend only on the conversation, and a
// client must wait for them before it sends more.
type Server struct {
	// Name names the recording, which belongs to one test.
	Name string

	// Start starts the real server, and returns its address once it is ready.
	Start func(*testing.T) netip.AddrPort

	// Cert and Key are in PEM format. If the server speaks TLS, they are those that Start gives it.
	Cert, Key string

	// Port is a fixed port for the stand-in, which a client needs whose requests depend on the server's address. It must
	// be below 10000, where [servertest.Port] begins. Zero is any port.
	Port uint16
}

// Test calls test with the address of a stand-in that replays the recording, and then with that of the real server. A
// request that was not recorded fails the test, so both have been asked the same and must lead to the same results.
func (s Server) Test(t *testing.T, test func(t *testing.T, addr netip.AddrPort)) {
	t.Helper()
	if *update {
		t.Run("recording", func(t *testing.T) {
			recorder := newRecorder(t, s.Name, s.Start(t))
			test(t, s.standIn(t, recorder.open))
		})
	}
	t.Run("recorded", func(t *testing.T) {
		responses, err := parse(readLines(t, s.Name))
		if err != nil {
			t.Fatalf("%s: %v", pathOf(s.Name), err)
		}
		test(t, s.standIn(t, func() responder { return &replay{script: responses} }))
	})
	t.Run("real", func(t *testing.T) {
		servertest.Extended(t)
		test(t, s.Start(t))
	})
}
