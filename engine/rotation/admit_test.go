package rotation

import (
	"testing"

	"luavs/engine/rotation/drain"
	"luavs/internal/testkit/ipvstest"
)

func TestWhatHappensToTheConnectionsOfADepartingMember(t *testing.T) {
	declaredSorryServer := func(s *Service) { s.Decl.SorryServers = ipvstest.Members("9=1") }
	for _, tt := range []struct {
		name  string
		scene scene

		// departs is the one member that the decision removes.
		departs  string
		mayDrain bool
		cause    drain.Cause
	}{
		{
			name:    "a healthy server may finish them",
			scene:   scene{servers: "1 2 3", present: "1=1 2=1 3=1", decision: "1=1 3=1"},
			departs: "2=1", mayDrain: true, cause: drain.Deselected,
		},
		{
			name:    "a server that fails only in its registry may finish them",
			scene:   scene{servers: "1:unready 2", present: "1=1", decision: "2=1"},
			departs: "1=1", mayDrain: true, cause: drain.Failed,
		},
		{
			name:    "so may a web server that has failed",
			scene:   scene{servers: "1:down 2", present: "1=1", decision: "2=1", with: options{webServer}},
			departs: "1=1", mayDrain: true, cause: drain.Failed,
		},
		{
			name:    "an exclusive decision denies that",
			scene:   scene{servers: "1 2", present: "1=1", decision: "2=1", with: options{exclusive}},
			departs: "1=1", mayDrain: true,
		},
		{
			name:    "a server that is down cannot finish them",
			scene:   scene{servers: "1:down 2", present: "1=1", decision: "2=1"},
			departs: "1=1", mayDrain: true,
		},
		{
			name:    "a drained server follows the deadline of its drain",
			scene:   scene{servers: "1:drained 2", present: "1=1", decision: "2=1"},
			departs: "1=1", mayDrain: true,
		},
		{
			name:    "a server that the kernel lacks has none",
			scene:   scene{servers: "1 2", present: "1=1", decision: "2=1", with: options{notInKernel}},
			departs: "1=1", mayDrain: true,
		},
		{
			name:    "a sorry server may finish them when the outage ends",
			scene:   scene{servers: "2", present: "9=1", decision: "2=1"},
			departs: "9=1", mayDrain: true, cause: drain.Deselected,
		},
		{
			name:    "a server with weight 0 does not end the outage",
			scene:   scene{servers: "2", present: "9=1", decision: "2=0"},
			departs: "9=1", mayDrain: true,
		},
		{
			name:    "a destination from before a restart is not taken for a sorry server",
			scene:   scene{servers: "2", present: "9=1", decision: "2=1", with: options{justStarted}},
			departs: "9=1", mayDrain: true,
		},
		{
			name:    "a declared sorry server may always finish them",
			scene:   scene{servers: "2", present: "2=1 9=1", decision: "2=1", with: options{declaredSorryServer}},
			departs: "9=1", mayDrain: true, cause: drain.Deselected,
		},
		{
			name:    "a sorry server must not keep persistent clients",
			scene:   scene{servers: "2", present: "9=1", decision: "2=1", with: options{persistence}},
			departs: "9=1",
		},
		{
			name:    "a real server may keep persistent clients",
			scene:   scene{servers: "1 2", present: "1=0", decision: "2=1", with: options{persistence}},
			departs: "1=0", mayDrain: true, cause: drain.Deselected,
		},
		{
			name:    "an unknown address that served alongside servers may drain",
			scene:   scene{servers: "2", present: "2=1 9=1", decision: "2=1", with: options{persistence}},
			departs: "9=1", mayDrain: true,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			want := Departure{Destination: ipvstest.Dest(tt.departs), MayDrain: tt.mayDrain, GraceCause: tt.cause}

			r, _ := tt.scene.run()

			if len(r.Departures) != 1 {
				t.Fatalf("got the departures %+v, want one", r.Departures)
			}
			if r.Departures[0] != want {
				t.Errorf("got %+v, want %+v", r.Departures[0], want)
			}
		})
	}
}
