package rollout

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/status"
)

func TestWhichServersMustReturn(t *testing.T) {
	for snapshot, want := range map[string]string{
		"down | up":       "a1 b1",
		"down | replica":  "a1 b1",
		"down | stopped":  "a1 b1",
		"down | down":     "a1",
		"down | operator": "a1",
	} {
		d := begin(Roll{}, services(snapshot))
		d.Next(d.skip)

		expected, _ := d.EndUpdate(t.Context())

		expect(t, snapshot, names(expected), want)
	}
}

func TestAServerHasNotRecoveredWhileACheckIsFalling(t *testing.T) {
	d := begin(Roll{}, services("up"))
	d.Next(d.skip)
	d.EndUpdate(t.Context())
	d.snapshot.server(status.KeyOf(a1)).ServerStatus.Checks = []status.CheckStatus{{}, {Falling: true}}

	if d.HasRecovered(a1) {
		t.Error("the server counts as recovered")
	}
}

func TestWhenAServerHasRecovered(t *testing.T) {
	for _, tt := range []struct {
		// conditions follow each other at intervals of a second.
		conditions []string
		want       bool
	}{
		{[]string{"up"}, true},
		{[]string{"replica", "replica", "replica"}, false},
		{[]string{"replica", "replica", "replica", "replica"}, true},
		{[]string{"backup", "backup", "weightless", "weightless"}, true},
		{[]string{"starting", "replica", "replica", "replica"}, false},
		{[]string{"replica", "down", "replica", "replica"}, false},
		{[]string{"replica", "-", "replica", "replica"}, false},
		{[]string{"suspect", "suspect", "suspect", "suspect"}, false},
		{[]string{"unused", "unused", "unused", "unused"}, false},
		{[]string{"command"}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := begin(Roll{}, services("up"))
			d.Next(d.skip)
			d.EndUpdate(t.Context())

			var got bool
			for _, condition := range tt.conditions {
				d.see(condition)
				got = d.HasRecovered(a1)
				time.Sleep(time.Second)
			}

			if got != tt.want {
				t.Errorf("recovered after %v: got %v, want %v", tt.conditions, got, tt.want)
			}
		})
	}
}

func TestOnlyReplicasMayFailWithTheirPrimary(t *testing.T) {
	for snapshot, want := range map[string]string{
		"replica up":         "a1",
		"replica up | up up": "a1 b1",
		"replica replica up": "",
		"backup up":          "",
	} {
		synctest.Test(t, func(t *testing.T) {
			d := begin(Roll{Keep: "0"}, services(snapshot))
			d.finishTurn()
			d.Next(d.skip)

			expect(t, "error", d.BeginUpdate(), nil)
			_, replicas := d.EndUpdate(t.Context())
			expect(t, "replicas of a2 in "+snapshot, names(replicas), want)

			d.see("down up | down up")
			_, what := d.Lapse()
			expect(t, "whether a1 may fail in "+snapshot, what == "", want != "")
		})
	}
}

func TestRegressionsOfAnUpdatedServer(t *testing.T) {
	const wasOut = "was down or out of rotation for a while after its update; see luavs why"
	for _, tt := range []struct{ before, later, want string }{
		{"up", "up", ""},
		{"up", "replica", ""},
		{"weightless", "weightless", ""},
		{"up", "-", "was dropped by its source after its update"},
		{"up", "operator", "was taken out after its update, by operator (drain)"},
		{"up", "down", "went down after its update: refused"},
		{"up", "forcedDead", "went down after its update: refused"},
		{"up", "suspect", ""},
		{"up", "unknown", wasOut},
		{"up", "returned", wasOut},
		{"up", "weightless", "has lost its weight after its update: "},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := begin(Roll{}, services(tt.before))
			d.finishTurn()

			d.see(tt.later)

			_, what := d.Lapse()
			expect(t, tt.before+", then "+tt.later, what, tt.want)
		})
	}
}

func TestARestartedDaemonProvesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := begin(Roll{}, services("up up"))
		d.finishTurn()
		d.Next(d.skip)
		restarted := services("unknown command")
		restarted[0].Settled = false

		d.Observe(t.Context(), restarted)

		_, what := d.Lapse()
		expect(t, "regression", what, "")
		expect(t, "error of keep", d.BeginUpdate(), nil)
	})
}
