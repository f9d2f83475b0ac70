package recorded

import (
	"crypto/tls"
	"errors"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"testing"
	"time"
)

// silence is the time without data after which the response of a real server counts as complete. If it was too short,
// the test fails and nothing is recorded.
const silence = time.Second

// A recorder collects the conversations with a real server.
type recorder struct {
	server netip.AddrPort

	mu         sync.Mutex
	byRequests map[string]conversation
}

// newRecorder returns a recorder that writes its file when the test ends.
func newRecorder(t *testing.T, name string, server netip.AddrPort) *recorder {
	r := &recorder{server: server, byRequests: map[string]conversation{}}
	t.Cleanup(func() {
		var sorted []conversation
		for _, requests := range slices.Sorted(maps.Keys(r.byRequests)) {
			sorted = append(sorted, r.byRequests[requests])
		}
		writeLines(t, name, format(sorted))
	})
	return r
}

func (r *recorder) open() responder { return &relay{recorder: r} }

// A relay passes one conversation on to the real server.
type relay struct {
	recorder *recorder
	server   net.Conn
	steps    conversation
}

func (r *relay) respond(request step) ([]step, error) {
	response, err := r.send(request)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(response, step{action: closes}) {
		response = append(response, r.receive()...)
	}
	r.steps = append(r.steps, request)
	r.steps = append(r.steps, response...)
	return response, nil
}

// send repeats a step of the client. For a handshake, it returns how the server has taken it.
func (r *relay) send(request step) (response []step, err error) {
	switch request.action {
	case connects:
		r.server, err = net.Dial(request.data, r.recorder.server.String())
	case asks:
		_, err = r.server.Write([]byte(request.data))
	case offers:
		secure := tls.Client(r.server, &tls.Config{InsecureSkipVerify: true})
		secure.SetReadDeadline(time.Now().Add(silence))
		if secure.Handshake() != nil {
			return []step{{action: closes}}, nil
		}
		r.server = secure
		response = []step{{action: secures}}
	}
	return response, err
}

// receive returns what the server does until it falls silent.
func (r *relay) receive() (response []step) {
	buffer := make([]byte, maxMessageSize)
	for {
		r.server.SetReadDeadline(time.Now().Add(silence))
		n, err := r.server.Read(buffer)
		if n > 0 {
			response = append(response, step{answers, string(buffer[:n])})
		}
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return response
		}
		if err != nil {
			return append(response, step{action: closes})
		}
	}
}

func (r *relay) end() {
	if r.server != nil {
		r.server.Close()
	}
	r.recorder.mu.Lock()
	defer r.recorder.mu.Unlock()
	r.recorder.byRequests[r.steps.requests()] = r.steps
}
