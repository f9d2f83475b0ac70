package control

import (
	"syscall"
	"testing"

	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// Drift means that another program has changed a service. If only the kernel's reply was lost, the change is our own.
func TestAChangeWhoseReplyWasLostIsNotReportedAsDrift(t *testing.T) {
	kernel := &faultyKernel{Memory: ipvs.NewMemory()}
	recorder := &eventRecorder{kind: model.EventDrift, service: ipvstest.VIP(1)}
	config := farms(1)
	config.Observer = recorder
	l := idleLoop(t.Context())
	l.useKernel(kernel)
	l.activate(config)
	l.runCycle()

	kernel.faults.losesReplies = true
	l.overrides.setWeight(l.services.declared[ipvstest.VIP(1)], ipvstest.RIP(1), 9, 0, anybody)
	l.runCycle()
	l.rereadKernel()

	if len(recorder.events) > 0 {
		t.Errorf("got the drift %v, want none", recorder.events[0].Drift)
	}
	expectTable(t, kernel.Memory, "1 wrr: 1=9 2=3")
}

// startFarm returns a loop that has applied farms(1), and its service.
func startFarm(t *testing.T, kernel plan.Kernel) (*loop, *service) {
	l := idleLoop(t.Context())
	l.useKernel(kernel)
	l.activate(farms(1))
	l.runCycle()
	return l, l.services.declared[ipvstest.VIP(1)]
}

func expectDrained(t *testing.T, s *service, n int, want bool) {
	t.Helper()
	if got := !s.adminStateOf(ipvstest.RIP(n)).Out.IsZero(); got != want {
		t.Errorf("server %d counts as drained: %v, want %v", n, got, want)
	}
}

func TestAServerThatTheKernelMayHaveAddedIsNotDrainedUntilTheTableIsRead(t *testing.T) {
	for kind, tt := range map[model.AdminKind]struct {
		table     string
		isDrained bool
	}{
		model.AdminMaintenance: {table: "1 wrr: 2=3", isDrained: true},
		model.AdminDrain:       {table: "1 wrr: 1=0 2=3", isDrained: false},
	} {
		t.Run(string(kind), func(t *testing.T) {
			kernel := &faultyKernel{Memory: ipvs.NewMemory()}
			l, s := startFarm(t, kernel)
			l.overrides.setAdminState(s, ipvstest.RIP(1), model.AdminState{Kind: model.AdminMaintenance, Owner: model.OwnerOperator})
			l.runCycle()
			kernel.faults = kernelFaults{losesReplies: true, isUnreadable: true}
			l.overrides.resume(s, ipvstest.RIP(1), nil, anybody)
			l.runCycle()

			l.overrides.setAdminState(s, ipvstest.RIP(1), model.AdminState{Kind: kind, Owner: model.OwnerOperator})
			l.runCycle()

			expectTable(t, kernel.Memory, "1 wrr: 1=1 2=3")
			expectDrained(t, s, 1, false)

			kernel.faults = kernelFaults{}
			l.rereadKernel()

			expectTable(t, kernel.Memory, tt.table)
			expectDrained(t, s, 1, tt.isDrained)
		})
	}
}

// EOPNOTSUPP is an inconclusive error too, but it recurs at every attempt.
func TestAServerThatIsNeverAcceptedDelaysNoDrain(t *testing.T) {
	rejectServer2 := func(c ipvs.Change) error {
		if c.Destination.Addr == ipvstest.RIP(2) {
			return syscall.EOPNOTSUPP
		}
		return nil
	}
	for _, n := range []int{1, 2} {
		kernel := &faultyKernel{Memory: ipvs.NewMemory(), faults: kernelFaults{reject: rejectServer2}}
		l, s := startFarm(t, kernel)
		l.overrides.setAdminState(s, ipvstest.RIP(n), model.AdminState{Kind: model.AdminMaintenance, Owner: model.OwnerOperator})

		l.runCycle()
		l.rereadKernel()

		expectDrained(t, s, n, true)
	}
}
