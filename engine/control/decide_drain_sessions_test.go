package control

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/ipvs"
)

// A stickyKernel has clients without connections, which persistence ties to each server until a time.
type stickyKernel struct {
	*ipvs.Memory
	until time.Time
}

const stickyClients = 4

func (k *stickyKernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	table, err := k.Memory.Table(keys...)
	if time.Now().After(k.until) {
		return table, err
	}
	for _, e := range table {
		for i := range e.Destinations {
			e.Destinations[i].Persistent = stickyClients
		}
	}
	return table, err
}

func TestADrainWaitsForStickyClientsOnlyOnRequest(t *testing.T) {
	const persistence, margin = time.Minute, 10 * time.Second
	for name, tt := range map[string]struct {
		order        request.Command
		protocol     ipvs.Protocol
		movesClients bool
		waits        time.Duration
	}{
		"by default":               {order: request.Command{Do: request.DoDrain, Deadline: "8h"}},
		"until they expire":        {order: request.Command{Do: request.DoDrain, Sessions: true}, waits: persistence},
		"until the deadline":       {order: request.Command{Do: request.DoDrain, Sessions: true, Deadline: "30s"}, waits: 30 * time.Second},
		"in a maintenance":         {order: request.Command{Do: request.DoMaintenance, Sessions: true}, waits: persistence},
		"with UDP":                 {order: request.Command{Do: request.DoDrain, Sessions: true}, protocol: ipvs.UDP, waits: persistence},
		"if the kernel moves them": {order: request.Command{Do: request.DoDrain, Sessions: true}, movesClients: true},
	} {
		t.Run(name, func(t *testing.T) {
			kernel := &stickyKernel{Memory: ipvs.NewMemory()}
			if tt.movesClients {
				must(t, kernel.SetSysctl("expire_quiescent_template", "1"))
			}
			config := farm(passes)
			config.Services[0].Spec.Persistence = persistence
			config.Services[0].Spec.Protocol = cmp.Or(tt.protocol, ipvs.TCP)
			withEngine(t, kernel, func(t *testing.T, e *Engine) {
				kernel.until = time.Now().Add(margin + persistence)
				mustLoad(t, e, config)
				advance(margin)

				tt.order.Server = "a"
				changed, err := e.Command(t.Context(), tt.order.From(""))

				must(t, err)
				if warns := strings.Contains(changed[0].Hint, "--sessions"); warns != (tt.waits == 0) {
					t.Errorf("got the hint %q, want one exactly if the clients move", changed[0].Hint)
				}
				if tt.waits > 0 {
					advance(tt.waits - time.Second)
					if hint := firstServiceStatus(t, e).Hint; strings.Contains(hint, "expire_quiescent_template") {
						t.Errorf("got the hint %q, which would move the clients", hint)
					}
					if all := firstServiceStatus(t, e).Draining; len(all) != 1 || all[0].Sessions != stickyClients {
						t.Errorf("got the drains %+v, want one with %d sessions", all, stickyClients)
					}
				}
				advance(margin)
				if firstServiceStatus(t, e).Servers[0].AdminState.Out.IsZero() {
					t.Error("the server is still in the table")
				}
			})
		})
	}
}

func TestTheCommandThatRestoresADrainKeepsItsSessions(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, farm(passes))
		mustCommand(t, e, request.Command{Do: request.DoDrain, Server: "a", Owner: "deploy", Sessions: true})

		changed, err := e.Command(t.Context(), request.Command{Do: request.DoResume, Server: "a"}.From(""))

		must(t, err)
		if !strings.HasSuffix(changed[0].Warning, "--owner deploy --sessions") {
			t.Errorf("got the warning %q, want a command with --sessions", changed[0].Warning)
		}
	})
}

func TestTheStatusOfADrainHintsOnlyAtRefusedClients(t *testing.T) {
	config := farm(passes)
	config.Services[0].Spec.Scheduler = "sh"
	config.Services[0].Spec.Persistence = time.Minute
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, config)
		advance(time.Minute)

		_, err := e.Command(t.Context(), request.Command{Do: request.DoDrain, Server: "a"}.From(""))

		must(t, err)
		hint := firstServiceStatus(t, e).Hint
		if !strings.Contains(hint, "sh refuses the clients") || strings.Contains(hint, "expire_quiescent_template") {
			t.Errorf("got the hint %q, want one about the scheduler and none about persistence", hint)
		}
	})
}
