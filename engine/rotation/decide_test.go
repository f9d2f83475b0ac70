package rotation

import (
	"testing"

	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/sorrypage"
)

func TestBackupsGetClientsOnlyWhenNoLowerTierCan(t *testing.T) {
	runRuleTests(t, []ruleTest{
		{
			name:  "a backup is left out while a server is usable",
			scene: scene{servers: "1 2:backup", decision: "1=1 2=1"},
			want:  "1=1",
			why:   []string{"2 backup of tier 1: not needed while 1 is in rotation"},
		},
		{
			name:  "the explanation names a server that gets clients",
			scene: scene{servers: "1 2 3:backup", decision: "1=0 2=1 3=1"},
			want:  "1=0 2=1",
			why:   []string{"3 backup of tier 1: not needed while 2 is in rotation"},
		},
		{
			name:  "a backup with weight 0 stays",
			scene: scene{servers: "1 2:backup", decision: "1=1 2=0"},
			want:  "1=1 2=0",
		},
		{
			name:  "a backup replaces a server that is down",
			scene: scene{servers: "1:down 2:backup", decision: "1=1 2=1"},
			want:  "1=1 2=1",
		},
		{
			name:  "a backup replaces a server with weight 0",
			scene: scene{servers: "1 2:backup", decision: "1=0 2=1"},
			want:  "1=0 2=1",
		},
		{
			name:  "a backup replaces a drained server",
			scene: scene{servers: "1:drained 2:backup", decision: "1=1 2=1"},
			want:  "2=1",
			why:   []string{"1 draining: new disk"},
		},
		{
			name:  "without a usable member the decision is unchanged",
			scene: scene{servers: "1:down 2:backup", decision: "1=1 2=0"},
			want:  "1=1 2=0",
		},
	})
}

func TestOldServersStayUntilNewOnesAreChecked(t *testing.T) {
	const kept1, kept2 = "1 kept until a new server is up", "2 kept until a new server is up"
	expecting := options{expectingServers}
	runRuleTests(t, []ruleTest{
		{
			name:  "the last server stays",
			scene: scene{servers: "1 2:new", present: "1=1", with: expecting},
			want:  "1=1",
			why:   []string{kept1},
		},
		{
			name:  "it leaves when the wait is over",
			scene: scene{servers: "1 2:new", present: "1=1", with: options{expectingNone}},
		},
		{
			name:  "it leaves if the caller cannot wait",
			scene: scene{servers: "1 2:new", present: "1=1"},
		},
		{
			name:  "one healthy replacement is enough",
			scene: scene{servers: "1 2 3:new", present: "1=1", decision: "2=1", with: expecting},
			want:  "2=1",
		},
		{
			name:  "a replacement with weight 0 is not enough",
			scene: scene{servers: "1 2 3:new", present: "1=1", decision: "2=0", with: expecting},
			want:  "1=1",
			why:   []string{kept1},
		},
		{
			name: "a replacement that loses the quorum is not enough",
			scene: scene{
				servers: "1 2 3:new", present: "1=1", decision: "2=1", quorum: model.QuorumLost, with: expecting,
			},
			want: "1=1",
			why:  []string{kept1},
		},
		{
			name:  "a backup is not enough",
			scene: scene{servers: "1 2:backup 3:new", present: "1=1", decision: "2=1", with: expecting},
			want:  "1=1",
			why:   []string{kept1, "2 backup of tier 1: not needed while 1 is in rotation"},
		},
		{
			name:  "a backup that stays is not given as the reason against another of its tier",
			scene: scene{servers: "1:backup 2:backup 3:new", present: "1=1", decision: "2=1", with: expecting},
			want:  "1=1",
			why:   []string{kept1},
		},
		{
			name:  "a server that is down does not stay",
			scene: scene{servers: "1:down 2:new", present: "1=1", with: expecting},
		},
		{
			name:  "a sorry server does not stay",
			scene: scene{servers: "2:new", present: "9=1", with: expecting},
		},
		{
			name:  "a destination from before a restart stays",
			scene: scene{servers: "2:new", present: "1=1", with: options{expectingServers, justStarted}},
			want:  "1=1",
		},
		{
			name:  "a drained server does not stay",
			scene: scene{servers: "1:drained 2 3:new", present: "1=1 2=1", with: expecting},
			want:  "2=1",
			why:   []string{kept1, kept2},
		},
		{
			name:  "a server that stays keeps the sorry page out",
			scene: scene{servers: "1 2:new", present: "1=1", with: options{expectingServers, sorryPage}},
			want:  "1=1",
			why:   []string{kept1},
		},
	})
}

func TestALeftOverGotClientsAtTheStartAndIsNoServer(t *testing.T) {
	s := scene{servers: "1", present: "1=1 2=1 3=0", with: options{justStarted, sorryPage}}.service()
	page := sorrypage.Destination(webSpec.ServiceKey)
	s.Roster.Adopt(append([]ipvs.Destination{page}, s.Roster.Initial()...))

	for _, tt := range []struct {
		name        string
		destination ipvs.Destination
		want        bool
	}{
		{"a server", ipvstest.Dest("1=1"), false},
		{"a former server", ipvstest.Dest("2=1"), true},
		{"a former server with weight 0", ipvstest.Dest("3=0"), false},
		{"an address that was added later", ipvstest.Dest("4=1"), false},
		{"the sorry page", page, false},
	} {
		if got := s.IsLeftOver(tt.destination); got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestUnusableMembersAreRemovedIfWeightZeroWouldNotStopClients(t *testing.T) {
	runRuleTests(t, []ruleTest{
		{
			name:  "weight 0 is normally enough",
			scene: scene{servers: "1 2:down", decision: "1=1 2=0 9=0"},
			want:  "1=1 2=0 9=0",
		},
		{
			name:  "with persistence only a healthy server stays at weight 0",
			scene: scene{servers: "1 2:down 3", decision: "1=1 2=0 3=0 9=0", with: options{persistence}},
			want:  "1=1 3=0",
			why:   []string{"2 removed, because the kernel would still send it clients at weight 0"},
		},
	})
}

func TestTheSorryPageEntersWhenNoServerIsLeft(t *testing.T) {
	runRuleTests(t, []ruleTest{
		{
			name:  "it replaces a server that is down",
			scene: scene{servers: "1:down", present: "1=1", decision: "1=0", with: options{sorryPage}},
			want:  "1=0 page",
		},
		{
			name:  "it replaces a drained server",
			scene: scene{servers: "1:drained", present: "1=1", decision: "1=1", with: options{sorryPage}},
			want:  "page",
			why:   []string{"1 draining: new disk"},
		},
		{
			name:  "it does not replace a suspect server",
			scene: scene{servers: "1:suspect", present: "1=1", decision: "1=1", with: options{sorryPage}},
			want:  "1=0",
			why:   []string{"1 suspect: refuses"},
		},
	})
}

func TestTheSorryPageDefinesTheQuorumUnlessThePolicyDoes(t *testing.T) {
	for _, tt := range []struct {
		name       string
		decision   string
		quorum     model.Quorum
		wantQuorum model.Quorum
		wantWhy    string
	}{
		{name: "no server is left", wantQuorum: model.QuorumLost, wantWhy: "sorry page: no server is left"},
		{name: "a server is selected", decision: "1=1", wantQuorum: model.QuorumGained},
		{name: "the policy defines it", decision: "1=1", quorum: model.QuorumLost, wantQuorum: model.QuorumLost},
	} {
		c := scene{servers: "1", decision: tt.decision, quorum: tt.quorum, with: options{sorryPage}}

		r, view := c.run()

		if r.Quorum != tt.wantQuorum {
			t.Errorf("%s: the quorum is %q, want %q", tt.name, r.Quorum, tt.wantQuorum)
		}
		if got := c.explain(view, pageAddr); got != tt.wantWhy {
			t.Errorf("%s: the page is explained as %q, want %q", tt.name, got, tt.wantWhy)
		}
	}
}

func TestSorryServersMayBeDeclaredInAnyOrder(t *testing.T) {
	decl := &model.Service{SorryServers: []ipvs.Destination{ipvstest.Dest("9=1"), ipvstest.Dest("8=1")}}
	for _, sorry := range decl.SorryServers {
		if !decl.IsDeclaredSorry(sorry.Addr) {
			t.Errorf("%v does not count as a sorry server", sorry.Addr)
		}
	}
}
