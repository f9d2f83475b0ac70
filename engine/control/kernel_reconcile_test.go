package control

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"luavs/engine/control/mirror"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/rotation"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A rejectionSetup describes a kernel and the servers in it. The table is written as in package tabletest, where
// "1 rr: 2=3" is service 1 with server 2 at weight 3. The other fields list numbers of servers.
type rejectionSetup struct {
	table string

	// rejected are the servers to which the kernel refuses to give a weight above 0.
	rejected string

	down          string
	inMaintenance string
}

// newLoop returns an idle loop that has taken over the services of the table, and its kernel.
func (setup rejectionSetup) newLoop(t *testing.T) (*loop, *ipvstest.RejectingKernel) {
	t.Helper()
	memory := ipvs.NewMemory()
	ipvstest.MustApply(t, memory, plan.Plan(nil, ipvstest.Table(setup.table)))
	kernel := &ipvstest.RejectingKernel{Memory: memory, Not: ipvstest.Addrs(setup.rejected)}
	l := idleLoop(t.Context())
	l.useKernel(kernel)

	for _, entry := range ipvstest.Table(setup.table) {
		s := &service{
			env:   &l.serviceEnv,
			decl:  &model.Service{Name: "web", Spec: entry.Service},
			entry: mirror.Entry{Actual: &entry},
			phase: phaseStarting,
		}
		for _, d := range entry.Destinations {
			s.roster.SetListed(append(s.roster.Listed(), setup.newServer(s.decl, d.Destination)))
		}
		l.services.declared[entry.ServiceKey] = s
	}
	return l, kernel
}

func (setup rejectionSetup) newServer(decl *model.Service, d ipvs.Destination) *server.Server {
	state := model.StateUp
	if slices.Contains(ipvstest.Addrs(setup.down), d.Addr) {
		state = model.StateDown
	}
	srv := server.Former(decl, d, &model.SavedServer{Health: state})
	if slices.Contains(ipvstest.Addrs(setup.inMaintenance), d.Addr) {
		srv.SetAdminState(model.AdminState{Kind: model.AdminMaintenance})
	}
	return srv
}

// decideOn acts as if the policy had decided on a table, and returns the placement of each service for ApplySteps.
func (l *loop) decideOn(desired ipvs.Table) map[ipvs.ServiceKey]*rotation.Rotation {
	for _, entry := range desired {
		if l.services.declared[entry.ServiceKey] == nil {
			decl := &model.Service{Spec: entry.Service}
			l.services.declared[entry.ServiceKey] = &service{env: &l.serviceEnv, decl: decl}
		}
	}

	entries := plan.ByKey(desired)
	placed := map[ipvs.ServiceKey]*rotation.Rotation{}
	for key, s := range l.services.declared {
		s.removing = entries[key] == nil
		if !s.removing {
			s.members = plan.Destinations(entries[key])
		}
		placed[key] = new(s.placement(time.Now()))
	}
	return placed
}

func TestAHealthyServerStaysWhileTheKernelRejectsItsReplacement(t *testing.T) {
	type given = rejectionSetup
	tests := []struct {
		name          string
		setup         rejectionSetup
		desired, want string
	}{
		{"all new servers are accepted", given{table: "1 rr: 1=1 2=1"}, "1 rr: 3=1 4=1", "1 rr: 3=1 4=1"},
		{"one of two is rejected", given{table: "1 rr: 1=1 2=1", rejected: "4"}, "1 rr: 3=1 4=1", "1 rr: 1=1 2=1 3=1"},
		{"the sorry server is rejected", given{table: "1 rr: 1=1", rejected: "9"}, "1 rr: 9=1", "1 rr: 1=1"},
		{"the recovered server is rejected", given{table: "1 rr: 9=1", rejected: "1"}, "1 rr: 1=1", "1 rr: 9=1"},
		{"the only server of a new service is rejected", given{rejected: "1"}, "1 rr: 1=1", "1 rr:"},
		{
			name:    "a higher weight is rejected",
			setup:   given{table: "1 wrr: 1=5 2=0", rejected: "2"},
			desired: "1 wrr: 1=0 2=5",
			want:    "1 wrr: 1=5 2=0",
		},
		{
			name:    "a lower weight above 0 is still set",
			setup:   given{table: "1 wrr: 1=5 2=1", rejected: "2"},
			desired: "1 wrr: 1=1 2=5",
			want:    "1 wrr: 1=1 2=1",
		},
		{
			name:    "a server that is down is still removed",
			setup:   given{table: "1 rr: 1=1 2=1", rejected: "3", down: "1"},
			desired: "1 rr: 2=1 3=1",
			want:    "1 rr: 2=1",
		},
		{
			name:    "a server that is down is removed even if none is left",
			setup:   given{table: "1 rr: 1=1", rejected: "9", down: "1"},
			desired: "1 rr: 9=1",
			want:    "1 rr:",
		},
		{
			name:    "a server in maintenance is still removed",
			setup:   given{table: "1 rr: 1=1 2=1", rejected: "3", inMaintenance: "1"},
			desired: "1 rr: 2=1 3=1",
			want:    "1 rr: 2=1",
		},
		{
			name:    "a server with weight 0 is still removed",
			setup:   given{table: "1 rr: 1=0 2=1", rejected: "3"},
			desired: "1 rr: 2=1 3=1",
			want:    "1 rr: 2=1",
		},
		{
			name:    "a rejected forwarding method postpones no removal",
			setup:   given{table: "1 rr: 1=1 2=1d", rejected: "2"},
			desired: "1 rr: 2=1",
			want:    "1 rr: 2=1d",
		},
		{
			name:    "servers of another service are still removed",
			setup:   given{table: "1 rr: 1=1\n2 rr: 2=1", rejected: "3"},
			desired: "1 rr: 3=1\n2 rr: 4=1",
			want:    "1 rr: 1=1\n2 rr: 4=1",
		},
		{
			name:    "another service is still deleted",
			setup:   given{table: "1 rr: 1=1\n2 rr: 2=1", rejected: "3"},
			desired: "1 rr: 1=1 3=1",
			want:    "1 rr: 1=1",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			l, kernel := tt.setup.newLoop(t)
			desired := ipvstest.Table(tt.desired)
			placed := l.decideOn(desired)

			result := l.table.ApplySteps(plan.Plan(ipvstest.Table(tt.setup.table), desired), placed)

			expectTable(t, kernel.Memory, tt.want)

			// For a service that was only partly changed, the accepted steps must explain what the kernel has now.
			for key, accepted := range result.Partial() {
				entry := plan.EntryAfter(l.services.declared[key].entry.Actual, accepted)
				got := ipvs.Table(plan.TableOf(entry)).String()
				if want := mustTable(t, kernel, key).String(); got != want {
					t.Errorf("the accepted steps lead to\n%s\nwant what the kernel has:\n%s", got, want)
				}
			}
		})
	}
}

func TestTheChangesOfManyServicesAreAppliedInTwoBatches(t *testing.T) {
	var actual, desired string
	for n := range 200 {
		actual += fmt.Sprintf("%d rr: 1=1\n", n)
		desired += fmt.Sprintf("%d rr: 2=1\n", n)
	}
	l, kernel := rejectionSetup{table: actual}.newLoop(t)

	l.table.ApplySteps(plan.Plan(ipvstest.Table(actual), ipvstest.Table(desired)), nil)

	if kernel.Asked != 2 {
		t.Errorf("got %d batches, want one of additions and one of removals", kernel.Asked)
	}
	expectTable(t, kernel.Memory, desired)
}
