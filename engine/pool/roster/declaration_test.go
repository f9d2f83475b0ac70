package roster

import (
	"net/netip"
	"testing"

	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
)

// checkedBy returns a declaration with one check. Those with the IDs "lua" and "function" need the code of their policy.
func checkedBy(id, name string) model.Server {
	check := model.Check{ID: id, Shared: id != "lua"}
	if id == "function" {
		check = model.Check{ID: id, ViaService: true, Evaluator: struct{ model.Evaluator }{}}
	}
	return model.Server{Name: name, Checks: []model.Check{check}}
}

func TestWhereARemovedServerGetsItsChecks(t *testing.T) {
	for name, tt := range map[string]struct {
		origin, had, inherited, sibling string
		isReload                        bool
		want                            string
	}{
		"discovered, with an edited check": {origin: "dns", had: "tcp", inherited: "http", want: "inherited"},
		"inherited code":                   {had: "lua", inherited: "lua", isReload: true, want: "inherited"},
		"its own, after a reload":          {had: "tcp", sibling: "tcp", isReload: true, want: "previous"},
		"its own, after a restart":         {had: "tcp", sibling: "tcp", want: "sibling"},
		"unique, after a restart":          {had: "tcp", inherited: "http", sibling: "http"},
		"its own code":                     {had: "lua", sibling: "lua", isReload: true},
		"its own function":                 {had: "function", sibling: "function", isReload: true},
	} {
		service := &model.Service{
			Servers: []model.Server{checkedBy(tt.sibling, "sibling")},
			Join:    func(model.DynamicServer) (model.Server, error) { return checkedBy(tt.inherited, "inherited"), nil },
		}
		var previous model.Server
		if tt.isReload {
			previous = checkedBy(tt.had, "previous")
		}

		removed := removedServer{model.Added{Origin: tt.origin}, []model.SavedCheck{{ID: tt.had}}, previous}
		got := removed.findChecks(service)

		if got.Name != tt.want {
			t.Errorf("%s: got the declaration %q, want %q", name, got.Name, tt.want)
		}
	}
}

func TestAServerOfWhichOnlyTheAddressWasSavedKeepsItsWeightCommand(t *testing.T) {
	addr := ipvstest.RIP(1)
	service := &model.Service{}
	service.Spec.ServiceKey = ipvstest.VIP(1)
	command := &model.OverrideRecord{Server: addr, Override: model.Override{Weight: 7, Declared: 100}}
	saved := &model.SavedService{
		Step:     &model.SavedStep{Held: []netip.AddrPort{addr}},
		Commands: &model.SavedOverrides{Records: []*model.OverrideRecord{command}},
	}

	got := new(Roster).Former(service, saved)

	if len(got) != 1 || got[0].Destination.Weight != command.Declared {
		t.Errorf("got %v, want one server with the declared weight %d", got, command.Declared)
	}
}
