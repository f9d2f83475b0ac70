package control

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/ipvs"
)

// configWithHeartbeat is like [unreliableNetwork.config], but server 4 has only a passive check. Isolation begins about
// six seconds after the loss of the network, and holds for a minute.
func (n *unreliableNetwork) configWithHeartbeat(ttl time.Duration) (config config.Config, server string) {
	config = n.config(3)
	config.Isolation.Hold = time.Minute
	passive := &config.Services[1].Servers[1]
	passive.Checks = []model.Check{farmCheck(checks.TTL{Limit: ttl})}
	return config, passive.Name
}

func TestIsolationProtectsPassiveChecks(t *testing.T) {
	const (
		all     = "1 wrr: 1=21 2=21\n2 wrr: 3=21 4=15"
		others  = "1 wrr: 1=21 2=21\n2 wrr: 3=21"
		none    = "1 wrr:\n2 wrr:"
		cut     = true
		working = false
	)
	type phase struct {
		isCut   bool
		seconds time.Duration
		want    string
	}
	tests := []struct {
		name   string
		ttl    time.Duration
		phases []phase
	}{
		{"a report expires during isolation", 20 * time.Second,
			[]phase{{cut, 50, all}, {working, 19, all}, {working, 5, others}}},
		{"it expires before isolation is detected", 2 * time.Second,
			[]phase{{cut, 15, all}, {cut, 30, all}, {working, 1, all}, {working, 5, others}}},
		{"it would expire just after isolation", 30 * time.Second,
			[]phase{{cut, 25, all}, {working, 29, all}, {working, 5, others}}},
		{"it has expired before the network was lost", 2 * time.Second,
			[]phase{{working, 5, others}, {cut, 30, others}, {working, 3, others}}},
		{"the hold ends", 50 * time.Second,
			[]phase{{cut, 60, all}, {cut, 20, none}, {working, 5, others}}},
		{"repeated isolation does not keep a silent server for ever", 200 * time.Second, []phase{
			{cut, 15, all}, {working, 150, all}, {cut, 15, all}, {working, 150, all}, {cut, 15, all}, {working, 150, others},
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			network := &unreliableNetwork{}
			kernel := ipvs.NewMemory()
			withEngine(t, kernel, func(t *testing.T, e *Engine) {
				e.machine = machineWith("")
				config, server := network.configWithHeartbeat(tt.ttl)
				mustLoad(t, e, config)

				// The second round shows that a report renews the protection.
				for range 2 {
					time.Sleep(10 * time.Second)
					_, err := e.Report(t.Context(), request.Report{Server: server, Outcome: "pass", Weight: "5"})
					if err != nil {
						t.Fatal(err)
					}
					for _, p := range tt.phases {
						network.isDown.Store(p.isCut)
						time.Sleep(p.seconds * time.Second)
						synctest.Wait()
						expectTable(t, kernel, p.want)
					}
				}
			})
		})
	}
}
