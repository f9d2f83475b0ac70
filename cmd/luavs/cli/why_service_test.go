package cli

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

func TestWhyShowsEachProblemOfAVirtualServer(t *testing.T) {
	shop := status.ServiceStatus{Name: "shop", Problem: "no memory", Decision: &status.DecisionStatus{}, Open: []problem.Problem{
		problem.New(problem.KernelRejected, "no memory"), problem.New(problem.SourceFailed, "token refused"),
	}}
	all := status.Status{Policies: []status.PolicyStatus{{Services: []status.ServiceStatus{shop}}}}
	var out strings.Builder
	findServices(all, "shop")[0].print(&page{out: &out}, time.Now())
	for _, want := range []string{"PROBLEM no memory", "PROBLEM token refused", "source-failed"} {
		if strings.Count(out.String(), want) != 1 {
			t.Errorf("want %q once in:\n%s", want, &out)
		}
	}
}

func TestWhyFindsASorryServerByItsIP(t *testing.T) {
	shop := status.ServiceStatus{Name: "shop", Decision: &status.DecisionStatus{}, Members: []status.MemberStatus{{Addr: "192.168.0.9:80", Guest: true}}}
	all := status.Status{Policies: []status.PolicyStatus{{Services: []status.ServiceStatus{shop}}}}
	for name, want := range map[string]int{"192.168.0.9": 1, "192.168.0.9:80": 1, "192.168.0.9:81": 0} {
		if got := len(findServices(all, name)); got != want {
			t.Errorf("%s: found %d virtual servers, want %d", name, got, want)
		}
	}
}

func TestWhySuggestsTheFullHostName(t *testing.T) {
	shop := status.ServiceStatus{Servers: []status.ServerStatus{{Name: "shop-17.example.net"}, {Name: "shop-1.example.net"}, {Name: "shop-1.example.org"}}}
	all := status.Status{Policies: []status.PolicyStatus{{Services: []status.ServiceStatus{shop}}}}
	_, candidates := fullName(all, "shop-1")
	if got, want := adviceOnUnknown(candidates), "use the full name, such as shop-1.example.net"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWhySaysHowManyClientsHaveConnected(t *testing.T) {
	shop := status.ServiceStatus{Name: "shop", Decision: &status.DecisionStatus{}, Clients: status.Clients{Tried: 41, Connected: 3}}
	var out strings.Builder
	storyOf(status.Status{}, "web", &shop).print(&page{out: &out}, time.Now())
	if want := "3 of 41 clients connected in the last minute."; !strings.Contains(out.String(), want) {
		t.Errorf("want %q in:\n%s", want, &out)
	}
}

func TestWhyBeginsWithTheCauseOfFailingOpen(t *testing.T) {
	broken := status.ServerStatus{State: model.StateDown, Reason: "status 500", Serving: true}
	shop := status.ServiceStatus{
		Name: "shop", Settled: true, FailingOpen: true, Decision: &status.DecisionStatus{},
		Servers: []status.ServerStatus{broken, broken, broken},
	}
	var out strings.Builder
	storyOf(status.Status{}, "web", &shop).print(&page{out: &out}, time.Now())
	if want := "shop has all 3 servers down: status 500"; !strings.HasPrefix(out.String(), want) {
		t.Errorf("want %q at the beginning of:\n%s", want, &out)
	}
}

func TestATerminalDoesNotWrapTheJSONOfAVirtualServer(t *testing.T) {
	const reason = "the primary has failed, so clients go to the replica"
	var out strings.Builder
	o := whyOptions{asJSON: true}

	err := o.printServices(&page{out: &out, columns: 40}, []serviceStory{{Reason: reason}}, time.Time{})
	if err != nil {
		t.Fatal(err)
	}

	var got []serviceStory
	err = json.Unmarshal([]byte(out.String()), &got)
	if err != nil || got[0].Reason != reason {
		t.Errorf("got %s with the error %v, want JSON with the reason %q", &out, err, reason)
	}
}

func TestWhyCallsAClosedVirtualServerAndItsServersClosed(t *testing.T) {
	web1 := status.ServerStatus{Addr: "10.0.0.11:80", State: model.StateMaintenance, Why: []status.Reason{{Rule: "closed", Text: "move"}}}
	shop := status.ServiceStatus{
		Name: "shop", Closure: &model.Closure{}, Servers: []status.ServerStatus{web1},
		Decision: &status.DecisionStatus{Function: true, At: time.Now(), Quorum: model.QuorumLost, Servers: []status.ChoiceStatus{{Addr: web1.Addr}}},
	}
	var out strings.Builder
	storyOf(status.Status{}, "web", &shop).print(&page{out: &out, columns: 200}, time.Now())
	if got := out.String(); strings.Contains(got, "too few") || !strings.Contains(got, "1 server closed: move") {
		t.Errorf("got:\n%s", got)
	}
}
