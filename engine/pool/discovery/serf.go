package discovery

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"

	"github.com/hashicorp/serf/client"

	"luavs/engine/model"
)

// SerfOptions say which members of a serf cluster are servers.
type SerfOptions struct {
	// Agent is the agent's RPC address, and Auth the token for it.
	Agent netip.AddrPort
	Auth  string

	// Insecure accepts a cluster without an encryption key.
	Insecure bool

	// A member must have all Tags, and an address in one of the networks in From.
	Tags map[string]string
	From []netip.Prefix

	// Skipped is called after each list with why a member is not in it, or nil. One wrong member must
	// not stop the others from coming and going.
	Skipped func(error)
}

// Serf lists the members that a serf agent knows. One that has failed stays in the list, because checks know
// better; one that has left does not.
type Serf struct {
	SerfOptions

	// open is cancelled by end when the source is closed.
	open context.Context
	end  context.CancelFunc

	// mu guards session, which is the connection for lists. It is nil until it is needed, and after a failure.
	mu      sync.Mutex
	session *serfSession
}

// NewSerf returns a source that connects when it is first used.
func NewSerf(o SerfOptions) *Serf {
	s := &Serf{SerfOptions: o}
	s.open, s.end = context.WithCancel(context.Background())
	return s
}

// Close ends all connections.
func (s *Serf) Close() error {
	s.end()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.disconnect()
	return nil
}

func (s *Serf) disconnect() {
	if s.session != nil {
		s.session.Close()
		s.session.cut()
		s.session = nil
	}
}

// whileOpen returns a context that also ends with Close.
func (s *Serf) whileOpen(ctx context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(s.open, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}

// List implements [model.Source].
func (s *Serf) List(ctx context.Context) (model.Listing, error) {
	ctx, done := s.whileOpen(ctx)
	defer done()
	s.mu.Lock()
	defer s.mu.Unlock()
	members, err := s.queryMembers(ctx)
	if err != nil {
		return model.Listing{}, err
	}
	// A restarted agent knows only itself, which must not remove all servers.
	if len(members) <= 1 {
		return model.Listing{}, errors.New("the agent knows no other member; let it join them, with the same key")
	}
	return s.listing(members), nil
}

// queryMembers connects if necessary, and disconnects after a failure.
func (s *Serf) queryMembers(ctx context.Context) ([]client.Member, error) {
	if s.session == nil {
		session, err := s.connect(ctx)
		if err != nil {
			return nil, err
		}
		s.session = session
	}
	stop := context.AfterFunc(ctx, s.session.cut)
	defer stop()
	s.session.received.Store(0)
	members, err := s.session.Members()
	if err != nil {
		s.disconnect()
		return nil, fmt.Errorf("query the agent for its members: %w", err)
	}
	return members, nil
}

// A SerfEvent is what was sent by serf event NAME PAYLOAD.
type SerfEvent struct{ Name, Payload string }

// maxEvents is how many events may wait for their handler.
const maxEvents = 1024

// Events calls handle for each event until ctx ends, the source is closed or the connection fails. It has no
// error, because [Serf.List] fails for the same reasons.
func (s *Serf) Events(ctx context.Context, handle func(SerfEvent)) {
	ctx, done := s.whileOpen(ctx)
	defer done()
	session, err := s.connect(ctx)
	if err != nil {
		return
	}
	defer session.cut()
	stop := context.AfterFunc(ctx, session.cut)
	defer stop()
	events := make(chan map[string]any, maxEvents)
	if _, err := session.Stream("user", events); err != nil {
		return
	}
	for e := range events {
		session.received.Store(0)
		handle(SerfEvent{textOf(e["Name"]), textOf(e["Payload"])})
	}
}

// textOf returns a field of an event, which agents encode either as bytes or as a string.
func textOf(value any) string {
	if raw, ok := value.([]byte); ok {
		return string(raw)
	}
	text, _ := value.(string)
	return text
}
