package discovery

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

	"luavs/engine/model"
)

// A member of a serf cluster is a server if it has the required tags and an allowed address, and has not left.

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

// listing returns the servers among the members of a cluster, and reports the first invalid one to Skipped.
func (o SerfOptions) listing(members []client.Member) model.Listing {
	// "alive" sorts before "failed", so of two members with one address, the one that is alive counts.
	slices.SortFunc(members, func(a, b client.Member) int {
		return cmp.Or(cmp.Compare(a.Status, b.Status), cmp.Compare(a.Name, b.Name))
	})
	var servers []model.DynamicServer
	var invalid Entries
	for _, m := range members {
		if !o.selects(m) {
			continue
		}
		server, err := o.server(m)
		if err != nil {
			invalid.Skip(fmt.Sprintf("member %.60q is left out", m.Name), err)
			continue
		}
		servers = append(servers, server)
	}

	o.Skipped(invalid.Strict())
	if len(servers) == 0 {
		// The engine keeps the last list if all entries were skipped.
		return model.Listing{Skipped: invalid.Skipped}
	}
	return model.Listing{Members: firstAtEachAddr(servers)}
}

// selects reports whether a member has the required tags, and has not left.
func (o SerfOptions) selects(m client.Member) bool {
	for name, value := range o.Tags {
		if m.Tags[name] != value {
			return false
		}
	}
	return m.Status == "alive" || m.Status == "failed"
}

// server converts a member, whose tags have its port, weight and state.
func (o SerfOptions) server(m client.Member) (model.DynamicServer, error) {
	ip, _ := netip.AddrFromSlice(m.Addr)
	ip = ip.Unmap()
	isAllowed := slices.ContainsFunc(o.From, func(network netip.Prefix) bool { return network.Contains(ip) })
	if !isAllowed {
		return model.DynamicServer{}, fmt.Errorf("%v is not in from", ip)
	}

	port, isPort := integerUpTo(math.MaxUint16, cmp.Or(m.Tags[fieldPort], "0"))
	weight, isWeight := integerUpTo(math.MaxInt32, cmp.Or(m.Tags[fieldWeight], "1"))
	if !isPort || !isWeight {
		return model.DynamicServer{}, fmt.Errorf("tags port and weight: want integers, got %.20q and %.20q",
			m.Tags[fieldPort], m.Tags[fieldWeight])
	}
	adminState := model.AdminKind(m.Tags[fieldState])
	if adminState != "" && adminState != model.AdminDrain && adminState != model.AdminMaintenance {
		return model.DynamicServer{}, fmt.Errorf("tag state: want drain, maintenance or no such tag, got %.20q", adminState)
	}

	values := map[string]any{}
	for name, value := range m.Tags {
		values[name] = value
	}
	tags, err := ParseTags(values)
	addr := netip.AddrPortFrom(ip, uint16(port))
	return model.DynamicServer{Name: m.Name, Addr: addr, Weight: weight, AdminState: adminState, Tags: tags}, err
}
