package roster

import (
	"testing"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

var drained = model.AdminState{Kind: model.AdminDrain}

func serverWith(state model.State) *server.Server {
	return server.Former(&model.Service{}, ipvstest.Dest("1=1"), &model.SavedServer{Health: state})
}

func table(members, kernel string) Table {
	actual := plan.NewEntry(ipvs.Service{}, ipvstest.Members(kernel), nil)
	return Table{Members: ipvstest.Members(members), Actual: actual, Settled: true}
}

func stickyTable(kernel string) Table {
	t := table("", kernel)
	t.ReturnsClients = true
	return t
}

func TestThePhaseAfterARemoval(t *testing.T) {
	for name, tt := range map[string]struct {
		health     model.State
		adminState model.AdminState
		table      Table
		want       Phase
	}{
		"in rotation":       {health: model.StateUp, table: table("1=1", "1=1"), want: Outgoing},
		"down in rotation":  {health: model.StateDown, table: table("1=1", "1=1"), want: Due},
		"down at the start": {health: model.StateDown, table: Table{Members: ipvstest.Members("1=1")}, want: Outgoing},
		"already postponed": {health: model.StateUp, table: table("", "1=1"), want: Due},
		"at weight 0":       {health: model.StateUp, table: table("", "1=0"), want: Gone},
		"sticky":            {health: model.StateUp, table: stickyTable("1=0"), want: Sticky},
		"sticky, draining":  {health: model.StateUp, adminState: drained, table: stickyTable("1=0"), want: Sticky},
		"sticky, drained":   {health: model.StateUp, adminState: drained, table: stickyTable(""), want: Gone},
		"drained":           {health: model.StateUp, adminState: drained, table: table("", "1=1"), want: Gone},
	} {
		var r Roster
		srv := serverWith(tt.health)
		srv.SetAdminState(tt.adminState)

		got := r.Remove(srv, tt.table)

		if stored := r.PhaseOf(srv.Addr()); got != tt.want || stored != tt.want {
			t.Errorf("%s: returned phase %d and stored %d, want %d", name, got, stored, tt.want)
		}
	}
}

func TestThePhaseAfterAnUpdateOfTheKernel(t *testing.T) {
	for name, tt := range map[string]struct {
		isDecided  bool
		adminState model.AdminState
		table      Table
		want       Phase
		mustSave   bool
	}{
		"no decision yet":     {table: table("1=1", "1=1"), want: Outgoing},
		"deleted":             {isDecided: true, table: table("", ""), want: Gone},
		"finishing":           {isDecided: true, table: table("", "1=0"), want: Gone},
		"now a sorry server":  {isDecided: true, table: table("1=1", "1=1"), want: Gone},
		"sticky":              {isDecided: true, table: stickyTable("1=0"), want: Sticky, mustSave: true},
		"sticky, deleted":     {isDecided: true, table: stickyTable(""), want: Gone},
		"postponed":           {isDecided: true, table: table("", "1=1"), want: Held, mustSave: true},
		"draining by command": {adminState: drained, table: table("", "1=0"), want: TakenOut},
		"drained by command":  {adminState: drained, table: table("", ""), want: Gone, mustSave: true},
	} {
		var r Roster
		srv := serverWith(model.StateUp)
		r.Remove(srv, table("1=1", "1=1"))
		srv.SetAdminState(tt.adminState)
		if tt.isDecided {
			r.Decided()
		}

		gone, mustSave := r.Advance(tt.table)

		if got := r.PhaseOf(srv.Addr()); got != tt.want || mustSave != tt.mustSave {
			t.Errorf("%s: got phase %d and mustSave %v, want %d and %v", name, got, mustSave, tt.want, tt.mustSave)
		}
		if len(gone)+len(r.ToSave()) != 1 {
			t.Errorf("%s: %d gone and %d saved, want the server to be one of the two", name, len(gone), len(r.ToSave()))
		}
	}
}

func TestAServerThatIsListedAgainIsNoLongerRemoved(t *testing.T) {
	var r Roster
	srv := serverWith(model.StateUp)
	r.Restore(srv)

	r.SetListed(server.List{srv})

	if got := r.PhaseOf(srv.Addr()); got != Listed || len(r.All()) != 1 || r.HasOutgoing() {
		t.Errorf("got phase %d among %d servers, want one listed server", got, len(r.All()))
	}
}
