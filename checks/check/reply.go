package check

import (
	"context"
	"net/http"
	"time"
)

// A Reply is the response of a simulated server. A field that is zero satisfies every check.
type Reply struct {
	Reach Reach

	// After is how long the server takes to respond.
	After time.Duration

	// Status, Header and Body are the response to an HTTP request.
	Status int
	Header http.Header
	Body   *string

	// Text is what a TCP or UDP server, an agent or a program sends. For other checks it is the gRPC health status, the
	// DNS response code or the value of a query.
	Text string

	// Code is the exit code of a program.
	Code int

	// Records are the answers to a DNS query.
	Records []string

	// Expires is when the server's certificate expires.
	Expires time.Time
}

// A Simulator is a check that can run in a policy test. A test fails if its policy uses a kind of check that has no
// simulation.
type Simulator interface {
	// Simulate returns what the check makes of a reply, by its own settings, and takes as long as the run would. It
	// opens no connection and starts no program.
	Simulate(ctx context.Context, t Target, reply Reply) Result
}

// Reach is how far a request gets.
type Reach uint8

// The reaches.
const (
	Answers Reach = iota
	Hangs         // it accepts connections, and says nothing
	Refuses       // the machine is there, but nothing listens
	Dead          // no packet comes back
)

// Await waits for the reply. It returns an error if the server refuses the connection, or if ctx ends first.
func (reply Reply) Await(ctx context.Context) error {
	if reply.Reach == Refuses {
		return Faultf(Refused, "connection refused")
	}
	if reply.Reach != Answers {
		<-ctx.Done()
		return ctx.Err()
	}
	if reply.After == 0 {
		return nil
	}
	select {
	case <-time.After(reply.After):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Start begins a simulated run, and returns it with the result of [Reply.Await].
func (reply Reply) Start(ctx context.Context) (*Run, error) {
	r := Start(ctx)
	if reply.Contact() == Accepted {
		r.AddStep("connected")
	}
	return r, reply.Await(ctx)
}

// Connect is [Reply.Start] for a check that opens a TCP connection.
func (reply Reply) Connect(ctx context.Context) (*Run, error) {
	r, err := reply.Start(ctx)
	r.Contact = reply.Contact()
	return r, err
}

// Contact returns whether the server accepts TCP connections.
func (reply Reply) Contact() Contact {
	if reply.Reach == Answers || reply.Reach == Hangs {
		return Accepted
	}
	return NoContact
}

// Expired returns an error if the certificate has expired.
func (reply Reply) Expired() error {
	if !reply.Expires.IsZero() && !time.Now().Before(reply.Expires) {
		return Faultf(TLS, "certificate: has expired")
	}
	return nil
}
