package rotation

import (
	"testing"

	"luavs/engine/rotation/drain"
	"luavs/internal/testkit/ipvstest"
)

func standby(s *Service) { s.Servers[0].RememberStandby() }

func TestHowLongADestinationWithoutADrainTimeKeepsItsConnections(t *testing.T) {
	removed := func(s *Service) {
		s.Roster.Restore(s.Servers[0])
		s.Servers = nil
		s.Find = s.Servers.Find
	}
	serviceNoDrain := func(s *Service) { s.Decl.NoDrain = true }
	serverNoDrain := func(s *Service) { s.Servers[0].Declared().NoDrain = true }
	onePacket := func(s *Service) { s.Decl.Spec.OnePacket = true }
	sourceHashing := func(s *Service) { s.Decl.Spec.Scheduler = "sh" }

	// Each row is about address 1, which is a sorry server if there are no servers.
	for _, tt := range []struct {
		name    string
		servers string
		with    options
		want    drain.Grace
	}{
		{"a healthy server", "1", nil, drain.UntilClosed},
		{"the kernel can move its flows", "1", options{expireFlows}, drain.ShortGrace},
		{"the kernel can move its UDP flows", "1", options{expireFlows, udp}, drain.NoGrace},
		{"the kernel cannot move its UDP flows", "1", options{udp}, drain.UntilClosed},
		{"an exclusive decision", "1", options{exclusive}, drain.NoGrace},
		{"one-packet scheduling", "1", options{onePacket}, drain.NoGrace},
		{"a scheduler that would refuse its clients", "1", options{sourceHashing}, drain.NoGrace},
		{"a server that must not drain", "1", options{serverNoDrain}, drain.NoGrace},
		{"a server's own setting overrides that of the service", "1", options{serviceNoDrain}, drain.UntilClosed},
		{"a server that is down", "1:down", nil, drain.NoGrace},
		{"a web server that is down", "1:down", options{webServer}, drain.ShortGrace},
		{"a web server that must not drain", "1:down", options{webServer, serverNoDrain}, drain.NoGrace},
		{"a web server under an exclusive decision", "1:down", options{webServer, exclusive}, drain.NoGrace},
		{"a web server that has become a standby", "1:down", options{webServer, standby}, drain.NoGrace},
		{"a web server with persistent clients", "1:down", options{webServer, persistence}, drain.NoGrace},
		{"a web server with UDP flows", "1:down", options{webServer, udp}, drain.NoGrace},
		{"a web server whose clients would be refused", "1:down", options{webServer, sourceHashing}, drain.NoGrace},
		{"a removed web server with persistent clients", "1", options{webServer, removed, persistence}, drain.NoGrace},
		{"a removed web server", "1", options{webServer, removed}, drain.ShortGrace},
		{"a removed web server under an exclusive decision", "1", options{webServer, removed, exclusive}, drain.NoGrace},
		{"a web server that is removed as drain = 0 is set", "1", options{webServer, removed, serviceNoDrain}, drain.NoGrace},
		{"a drained server", "1:drained", nil, drain.UntilClosed},
		{"a server that fails only in its registry", "1:unready", options{expireFlows}, drain.UntilClosed},
		{"a UDP server that fails only in its registry", "1:unready", options{udp}, drain.NoGrace},
		{"a sorry server", "", nil, drain.UntilClosed},
		{"a sorry server with persistent clients", "", options{persistence}, drain.NoGrace},
		{"a sorry server of a service that must not drain", "", options{serviceNoDrain}, drain.NoGrace},
	} {
		s := scene{servers: tt.servers, with: tt.with}.service()

		got := s.Grace(ipvstest.RIP(1))

		if got != tt.want {
			t.Errorf("%s: got grace %d, want %d", tt.name, got, tt.want)
		}
	}
}

func TestAServerIsDemotedIfItIsDownAndAStandbyOrReplaced(t *testing.T) {
	// Each row is about address 1.
	for _, tt := range []struct {
		name     string
		servers  string
		selected string
		with     options
		want     bool
	}{
		{"it has become a standby", "1:down", "", options{standby}, true},
		{"an exclusive decision has replaced it", "1:down 2", "2=1", options{exclusive}, true},
		{"the decision is not exclusive", "1:down 2", "2=1", nil, false},
		{"it is healthy", "1 2", "2=1", options{exclusive}, false},
		{"it is still selected", "1:down 2", "1=1 2=1", options{exclusive}, false},
		{"its replacement is down too", "1:down 2:down", "2=1", options{exclusive}, false},
		{"it is not a server", "2", "2=1", options{exclusive}, false},
	} {
		s := scene{servers: tt.servers, with: tt.with}.service()

		got := s.IsDemoted(ipvstest.RIP(1), ipvstest.Members(tt.selected))

		if got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}
