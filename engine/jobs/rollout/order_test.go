package rollout

import (
	"strings"
	"testing"

	"luavs/engine/model"
)

func TestOrderOfUpdates(t *testing.T) {
	tests := []struct {
		name           string
		roll           Roll
		snapshot, want string
	}{
		{"by rank", Roll{}, "up up backup down stopped", "a5, a4, a3, a1, a2"},
		{"a dead server is first, even if forced", Roll{}, "up up forcedDead", "a3, a1, a2"},
		{"a primary is last", Roll{}, "up replica", "a2, a1"},
		{"also in its read VIP", Roll{}, "replica up up | up", "a2, a3, a1 b1"},
		{"a sole server follows a sole standby", Roll{}, "up replica | - up", "a2 b2, a1"},
		{"one of two is not sole", Roll{}, "up up up | up up", "a1 b1, a2 b2, a3"},
		{"by tag", Roll{Tags: map[string]string{"rack": "a"}}, "up tagged", "a2"},
		{"an operator's drain", Roll{}, "up operator", "skip a2 (operator), a1"},
		{"the command's leftovers", Roll{}, "job stopped", "a2, skip a1 (policy roll)"},
		{"the job's leftovers", Roll{Owner: job}, "stopped job", "a2, skip a1 (operator stopped-roll)"},
		{"batches", Roll{Batch: 2}, "up up up", "a1 a2, a3"},
		{"only broken ones mix", Roll{Batch: 9}, "up up backup down stopped", "a5 a4, a3, a1 a2"},
	}
	for _, tt := range tests {
		d := begin(tt.roll, services(tt.snapshot))

		d.Preview(d.update, d.skip)
		expect(t, tt.name+", in a preview", strings.Join(d.steps, ", "), tt.want)

		d.steps = nil
		expect(t, tt.name, d.takeAll(), tt.want)
	}
}

func TestTheOrderFollowsChanges(t *testing.T) {
	for later, want := range map[string]string{
		"replica up":    "a1, a2",
		"up -":          "skip a2 (), a1",
		"up replica up": "a2, a1",
	} {
		d := begin(Roll{}, services("up replica"))

		d.see(later)

		expect(t, later, d.takeAll(), want)
	}
}

func TestWhatIsDrainedWithOneOfSeveralPorts(t *testing.T) {
	for owner, want := range map[model.Owner]string{command: "a1 b1, a2, a3 b3", job: "a1 b1, a2 b1, a3 b3"} {
		snapshot := services("up up up | up - up")
		snapshot[0].Servers[1].Addr = "10.0.0.1:81"
		snapshot[1].Servers[1].Addr = "10.0.0.3:443"

		expect(t, string(owner), begin(Roll{Owner: owner}, snapshot).takeAll(), want)
	}
}
