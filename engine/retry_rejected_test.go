package engine

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/health"
	"luavs/engine/internal/rotation"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// loopHolding returns a loop with the services of a kernel, which rejects some addresses.
func loopHolding(t *testing.T, have, not, down, marked string) (*loop, *tabletest.RejectingKernel) {
	t.Helper()
	k := &tabletest.RejectingKernel{Memory: ipvs.NewMemory()}
	tabletest.MustApply(t, k, plan.Plan(nil, tabletest.Table(have)))
	k.Not, k.Asked = tabletest.Addrs(not), 0
	l := idleLoop(t.Context())
	l.useKernel(k)
	for _, e := range tabletest.Table(have) {
		s := &service{
			decl:        &model.Service{Name: "web", Spec: e.Service},
			kernelEntry: kernelEntry{actual: &e},
			phase:       phaseStarting,
		}
		for _, d := range e.Destinations {
			state := health.StateUp
			if slices.Contains(tabletest.Addrs(down), d.Addr) {
				state = health.StateDown
			}
			srv := server.Former(s.decl, d.Destination, &model.KeptServer{Health: state})
			if slices.Contains(tabletest.Addrs(marked), d.Addr) {
				srv.SetMark(model.Mark{Kind: model.MarkMaintenance})
			}
			s.servers = append(s.servers, srv)
		}
		l.services.declared[e.ServiceKey] = s
	}
	return l, k
}

func TestNoServerIsRemovedUntilItsReplacementIsAccepted(t *testing.T) {
	for _, tt := range []struct{ name, have, want, not, down, marked, holds string }{
		{"all new servers are accepted", "1 rr: 1=1 2=1", "1 rr: 3=1 4=1", "", "", "", "1 rr: 3=1 4=1"},
		{"one of two new servers is rejected", "1 rr: 1=1 2=1", "1 rr: 3=1 4=1", "4", "", "", "1 rr: 1=1 2=1 3=1"},
		{"the sorry server is rejected", "1 rr: 1=1", "1 rr: 9=1", "9", "", "", "1 rr: 1=1"},
		{"the recovered server is rejected", "1 rr: 9=1", "1 rr: 1=1", "1", "", "", "1 rr: 9=1"},
		{"a higher weight is rejected", "1 wrr: 1=5 2=0", "1 wrr: 1=0 2=5", "2", "", "", "1 wrr: 1=5 2=0"},
		{"a lower weight above 0 is set", "1 wrr: 1=5 2=1", "1 wrr: 1=1 2=5", "2", "", "", "1 wrr: 1=1 2=1"},
		{"a server that is down is removed", "1 rr: 1=1 2=1", "1 rr: 2=1 3=1", "3", "1", "", "1 rr: 2=1"},
		{"also if no server is left", "1 rr: 1=1", "1 rr: 9=1", "9", "1", "", "1 rr:"},
		{"a marked server is removed", "1 rr: 1=1 2=1", "1 rr: 2=1 3=1", "3", "", "1", "1 rr: 2=1"},
		{"a server with weight 0 is removed", "1 rr: 1=0 2=1", "1 rr: 2=1 3=1", "3", "", "", "1 rr: 2=1"},
		{"other settings postpone no removal", "1 rr: 1=1 2=1d", "1 rr: 2=1", "2", "", "", "1 rr: 2=1d"},
		{
			"removals from another service go on", "1 rr: 1=1\n2 rr: 2=1", "1 rr: 3=1\n2 rr: 4=1", "3", "", "",
			"1 rr: 1=1\n2 rr: 4=1",
		},
		{"another service is deleted", "1 rr: 1=1\n2 rr: 2=1", "1 rr: 1=1 3=1", "3", "", "", "1 rr: 1=1"},
		{"a new service without its only server", "", "1 rr: 1=1", "1", "", "", "1 rr:"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l, k := loopHolding(t, tt.have, tt.not, tt.down, tt.marked)
			for _, e := range tabletest.Table(tt.want) {
				if l.services.declared[e.ServiceKey] == nil {
					l.services.declared[e.ServiceKey] = &service{decl: &model.Service{Spec: e.Service}}
				}
			}
			placed, wanted := map[ipvs.ServiceKey]*rotation.Rotation{}, plan.ByKey(tabletest.Table(tt.want))
			for key, s := range l.services.declared {
				s.removing = wanted[key] == nil
				if !s.removing {
					s.members = plan.Destinations(wanted[key])
				}
				placed[key] = new(s.placement(time.Now()))
			}
			o := l.applySteps(plan.Plan(tabletest.Table(tt.have), tabletest.Table(tt.want)), placed)
			if diff := cmp.Diff(tabletest.Table(tt.holds).String(), k.String()); diff != "" {
				t.Errorf("the kernel holds (-want +got):\n%s", diff)
			}
			for key, taken := range o.Partial() {
				knows := ipvs.Table(plan.TableOf(plan.EntryAfter(l.services.declared[key].actual, taken)))
				if held, _ := k.Table(key); held.String() != knows.String() {
					t.Errorf("the kernel holds\n%s\nbut Partial says\n%s", held, knows)
				}
			}
		})
	}
}

// The changes of all services go to the kernel in two batches.
func TestManyServicesAreChangedTogether(t *testing.T) {
	have, want := "", ""
	for n := range 200 {
		have += fmt.Sprintf("%d rr: 1=1\n", n)
		want += fmt.Sprintf("%d rr: 2=1\n", n)
	}
	l, k := loopHolding(t, have, "", "", "")
	l.applySteps(plan.Plan(tabletest.Table(have), tabletest.Table(want)), nil)
	if k.Asked != 2 {
		t.Errorf("%d batches", k.Asked)
	}
	if diff := cmp.Diff(tabletest.Table(want).String(), k.String()); diff != "" {
		t.Errorf("the kernel holds (-want +got):\n%s", diff)
	}
}

// silentKernel makes changes and loses the replies.
type silentKernel struct {
	*ipvs.Memory
	silent bool
}

func (k *silentKernel) Apply(changes []ipvs.Change) []error {
	errs := k.Memory.Apply(changes)
	if !k.silent {
		return errs
	}
	errs = make([]error, len(changes))
	for i, c := range changes {
		errs[i] = fmt.Errorf("%v: %w", c, ipvs.ErrNoAnswer)
	}
	return errs
}

// The kernel may have made a change whose reply is lost: that is no drift.
func TestALostReplyIsNoDrift(t *testing.T) {
	l := idleLoop(t.Context())
	k := &silentKernel{Memory: ipvs.NewMemory()}
	l.useKernel(k)
	c := farms(1)
	o := &eventRecorder{kind: model.EventDrift, of: tabletest.VIP(1)}
	c.Observer = o
	l.activate(c)
	l.runCycle()
	k.silent = true
	if err := l.setWeight(tabletest.VIP(1), tabletest.RIP(1), 9); err != nil {
		t.Fatal(err)
	}
	l.runCycle()
	l.reader.allRequested = true
	l.runCycle()
	if len(o.events) > 0 {
		t.Errorf("drift %v", o.events[0].Drift)
	}
	if text := k.String(); !strings.Contains(text, "-w 9") {
		t.Errorf("the kernel holds\n%s", text)
	}
}
