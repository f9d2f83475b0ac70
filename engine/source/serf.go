package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"sync"

	"github.com/hashicorp/serf/client"

	"luavs/engine"
)

// SerfOptions say which members of a serf cluster are servers.
type SerfOptions struct {
	Agent    netip.AddrPort // its RPC address
	Auth     string
	Insecure bool              // the cluster may be without a key
	Tags     map[string]string // members must have all
	From     []netip.Prefix    // and an address in one of these

	// Skipped is called after each list with why a member is not in it, or nil. One wrong member must
	// not stop the others from coming and going.
	Skipped func(error)
}

// Serf lists the members that a serf agent knows. One that has failed stays in the list, because checks know
// better; one that has left does not.
type Serf struct {
	SerfOptions
	open context.Context
	end  context.CancelFunc

	mu      sync.Mutex
	session *serfSession // for lists; nil: there is none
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
	return ctx, func() { stop(); cancel() }
}

// List implements [engine.Source].
func (s *Serf) List(ctx context.Context) (found engine.Listing, err error) {
	ctx, done := s.whileOpen(ctx)
	defer done()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.session == nil {
		if s.session, err = s.connect(ctx); err != nil {
			return found, err
		}
	}
	defer context.AfterFunc(ctx, s.session.cut)()
	s.session.received.Store(0)
	members, err := s.session.Members()
	if err != nil {
		s.disconnect()
		return found, fmt.Errorf("query the agent for its members: %w", err)
	}
	if len(members) < 2 { // as after its restart
		return found, errors.New("the agent knows no other member; let it join them, with the same key")
	}
	return s.servers(members), nil
}

func (s *Serf) servers(members []client.Member) engine.Listing {
	// Of two with one address, the one that is alive counts.
	slices.SortFunc(members, func(a, b client.Member) int {
		return cmp.Or(cmp.Compare(a.Status, b.Status), cmp.Compare(a.Name, b.Name))
	})
	var all []engine.Member
	var odd Entries
	seen := map[netip.AddrPort]bool{}
	for _, m := range slices.DeleteFunc(members, s.isOther) {
		if server, err := s.server(m); err != nil {
			odd.Skip(fmt.Sprintf("member %.60q is left out", m.Name), err)
		} else if !seen[server.Addr] {
			all, seen[server.Addr] = append(all, server), true
		}
	}
	s.Skipped(odd.Strict())
	if len(all) == 0 { // the last list stays if all members are wrong
		return engine.Listing{Skipped: odd.Skipped}
	}
	return engine.Listing{Members: all}
}

func (s *Serf) isOther(m client.Member) bool {
	for name, value := range s.Tags {
		if m.Tags[name] != value {
			return true
		}
	}
	return m.Status != "alive" && m.Status != "failed"
}

func (s *Serf) server(m client.Member) (engine.Member, error) {
	ip, _ := netip.AddrFromSlice(m.Addr)
	port, isPort := wholeNumber(cmp.Or(m.Tags["port"], "0"), math.MaxUint16)
	weight, isWeight := wholeNumber(cmp.Or(m.Tags["weight"], "1"), math.MaxInt32)
	server := engine.Member{Name: m.Name, Addr: netip.AddrPortFrom(ip.Unmap(), uint16(port)), Weight: weight, Mark: engine.MarkKind(m.Tags["state"])}
	switch {
	case !slices.ContainsFunc(s.From, func(p netip.Prefix) bool { return p.Contains(ip.Unmap()) }):
		return server, fmt.Errorf("%v is not in from", ip.Unmap())
	case !isPort || !isWeight:
		return server, fmt.Errorf("tags port and weight: want integers, got %.20q and %.20q", m.Tags["port"], m.Tags["weight"])
	case server.Mark != "" && server.Mark != engine.MarkDrain && server.Mark != engine.MarkMaintenance:
		return server, fmt.Errorf("tag state: want drain, maintenance or no such tag, got %.20q", server.Mark)
	}
	tags := map[string]any{}
	for name, value := range m.Tags {
		tags[name] = value
	}
	var err error
	server.Tags, err = ParseTags(tags)
	return server, err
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
	defer context.AfterFunc(ctx, session.cut)()
	events := make(chan map[string]any, maxEvents)
	if _, err := session.Stream("user", events); err != nil {
		return
	}
	for e := range events {
		session.received.Store(0)
		handle(SerfEvent{textOf(e["Name"]), textOf(e["Payload"])})
	}
}

// textOf returns a text, which agents encode in two ways.
func textOf(v any) string {
	raw, _ := v.([]byte)
	text, _ := v.(string)
	return text + string(raw)
}
