package rotation

import (
	"testing"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

func TestDrainingDestinationsStayWithWeightZero(t *testing.T) {
	runRuleTests(t, []ruleTest{
		{
			name:  "among the members",
			scene: scene{servers: "1 2 3", present: "1=1 3=3", decision: "1=1 3=3", with: options{server2Draining}},
			want:  "1=1 2=0 3=3",
			why:   []string{"2 has weight 0 until its connections finish: removed"},
		},
		{
			name:  "in a service that is being deleted",
			scene: scene{with: options{server2Draining, leaving}},
			want:  "2=0",
		},
	})
}

func TestWhenAServiceExistsInTheKernel(t *testing.T) {
	monitorOnly := func(s *Service) { s.Decl.Spec.ServiceKey = ipvs.MonitorKey(1) }
	for _, tt := range []struct {
		name    string
		members string
		with    options
		want    string
	}{
		{"it is not created empty before the first decision", "", options{justStarted, notInKernel}, "no service"},
		{"it is created with its first member", "1=1", options{justStarted, notInKernel}, "1=1"},
		{"it is created at its first decision", "", options{notInKernel}, ""},
		{"it survives a restart without members", "", options{justStarted}, ""},
		{"it is deleted once it is undeclared and empty", "", options{leaving}, "no service"},
		{"a monitor is never created", "1=1", options{monitorOnly, notInKernel}, "no service"},
	} {
		s := scene{with: tt.with}.service()

		r := Apply(Place, s, Rotation{Members: ipvstest.Members(tt.members)})

		if got := entryText(r.Entry); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestTheKernelsEntryIsReusedOnlyIfNothingChanges(t *testing.T) {
	for _, tt := range []struct {
		name    string
		members string
		with    options
		want    bool
	}{
		{"nothing changes", "1=1", nil, true},
		{"a weight changes", "1=2", nil, false},
		{"a setting of the service changes", "1=1", options{persistence}, false},
	} {
		s := scene{servers: "1", present: "1=1", with: tt.with}.service()

		r := Apply(Place, s, Rotation{Members: ipvstest.Members(tt.members)})

		if got := r.Desired == s.Actual; got != tt.want {
			t.Errorf("%s: the entry is reused: %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestMaxChangeDelaysRemovals(t *testing.T) {
	const all = "1=1 2=1 3=1"
	runRuleTests(t, []ruleTest{
		{
			name:  "servers that are down leave first",
			scene: scene{servers: "1 2:down 3", present: all, decision: "3=1", with: options{maxChangeOne}},
			want:  "1=1 3=1",
			why:   []string{"1 max_change delays its removal"},
		},
		{
			name:  "drained servers do not count",
			scene: scene{servers: "1:drained 2 3", present: all, decision: "3=1", with: options{maxChangeOne}},
			want:  "3=1",
		},
		{
			name: "suspect servers count",
			scene: scene{
				servers: "1:down 2:suspect 3", present: all, decision: "2=1 3=1", with: options{maxChangeOne},
			},
			want: "2=1 3=1",
			why:  []string{"2 max_change delays its removal"},
		},
		{
			name:  "a service that is being deleted is not limited",
			scene: scene{present: all, with: options{maxChangeOne, server2Draining, leaving}},
			want:  "2=0",
		},
	})
}

func TestOnlyMaxChangeLimitsTheRoomToChange(t *testing.T) {
	const inRotation = 5
	unlimited := scene{}.service()
	limited := scene{with: options{maxChangeOne}}.service()

	if got := unlimited.RoomToChange(inRotation); got != inRotation {
		t.Errorf("without max_change: got %d, want %d", got, inRotation)
	}
	if got := limited.RoomToChange(inRotation); got != 1 {
		t.Errorf("with max_change: got %d, want 1", got)
	}
}

func TestOnlyTheRemovalOfAHealthyServerWaitsForARejectedAddition(t *testing.T) {
	r, _ := scene{
		servers:  "1 2:down 3:drained 4 5 6 7",
		present:  "1=1 2=1 3=1 4=0 5=2 6=1 9=1",
		decision: "5=1 6=0 7=1",
	}.run()

	for _, tt := range []struct {
		name   string
		server int
		want   bool
	}{
		{"a healthy server is deleted", 1, true},
		{"a server that is down is deleted", 2, false},
		{"a drained server is deleted", 3, false},
		{"a server with weight 0 is deleted", 4, false},
		{"a weight is only lowered", 5, false},
		{"a healthy server gets weight 0", 6, true},
		{"a sorry server is deleted", 9, true},
	} {
		var step plan.Step
		step.Destination.Addr = ipvstest.RIP(tt.server)

		if got := r.MustWait(step); got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestARejectedChangeIsExplainedForTheServersThatItAffects(t *testing.T) {
	c := scene{servers: "1 2 3 4", present: "1=1 2=1", decision: "2=1 3=1"}
	_, view := c.run()
	view.Rejected = c.service().Actual

	for server, want := range map[int]string{
		1: "still gets clients, because the data plane has rejected a change",
		2: "",
		3: "gets no clients yet, because the data plane has rejected a change",
		4: "",
	} {
		if got := c.explain(view, ipvstest.RIP(server)); got != want {
			t.Errorf("server %d is explained as %q, want %q", server, got, want)
		}
	}
}
