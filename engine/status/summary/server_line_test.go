package summary

import (
	"fmt"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

func reasons(all ...reason.Reason) (converted []status.Reason) {
	for _, r := range all {
		converted = append(converted, status.Reason(r))
	}
	return converted
}

func TestLineOfAServer(t *testing.T) {
	const up, down = model.StateUp, model.StateDown
	refused := reason.CheckFailed.With("refused")
	failingOn := func(ports ...uint16) (all []status.CheckStatus) {
		for _, port := range ports {
			all = append(all, status.CheckStatus{Outcome: "fail", Reason: "refused", Port: port})
		}
		return all
	}
	otherRole := reasons(reason.OtherRole.With("role replica, want primary"))
	for want, srv := range map[string]status.ServerStatus{
		"up well yes: ":                             {State: up, Serving: true, Reason: "status 200"},
		"primary well yes: ":                        {State: up, Serving: true, Primary: true},
		"up well yes: weight 2 of 9; in slow start": {State: up, Serving: true, Weight: 9, Serves: 2, Why: reasons(reason.SlowStart)},
		"standby  no: healthy replica":              {State: down, Standby: true, Replica: true, Why: otherRole},
		"standby  no: passive node":                 {State: down, Standby: true, Why: reasons(reason.OtherRole.With("passive node"))},
		"down bad no: lost its primary":             {State: down, Replica: true, Why: reasons(reason.NoPrimary.With("lost its primary"))},
		"down bad no: refused":                      {State: down, Why: reasons(refused, reason.FailOpenUnreached), Checks: failingOn(0)},
		"down bad no: refused (port 8081)":          {State: down, Why: reasons(refused), Checks: failingOn(8081)},
		"down bad no: refused (port 80, 8081)":      {State: down, Why: reasons(refused), Checks: failingOn(0, 8081)},
		"down bad yes: refused; kept by fail_open":  {State: down, Serving: true, Why: reasons(refused, reason.FailOpen.With("long"))},
		"closed hand no: by maria: move": {
			State: model.StateMaintenance, Why: reasons(reason.Closed.With("move")), AdminState: &model.AdminState{By: "maria", Owner: model.OwnerClosure},
		},
		"forced warn yes: by maria for another 5m: bad check; its checks say down: refused": {
			State: up, Health: down, Serving: true, Why: reasons(reason.Forced.With("long")), Checks: failingOn(0),
			Force: &status.Force{By: "maria", Why: "bad check", Expires: now.Add(5 * time.Minute)},
		},
		"draining hand no: by maria: disk; also by window backup: maintenance": {
			State: model.StateDraining, Why: reasons(reason.Drain.With("disk")), AdminState: &model.AdminState{By: "maria", Owner: model.OwnerOperator},
			OtherAdminStates: []model.AdminState{{Kind: model.AdminMaintenance, Owner: "window backup"}},
		},
	} {
		srv.Addr = "10.0.0.11:80"
		l := LinesOf(&status.ServiceStatus{Servers: []status.ServerStatus{srv}}, now)[0]
		if got := fmt.Sprintf("%s %s %s: %s", l.State, l.Condition, l.Clients, l.Note); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestADegradedServerHasTheAgeOfItsImpairment(t *testing.T) {
	s := machines(".").Policies[0].Services[0]
	s.Servers[0].Degraded, s.Servers[0].ImpairedSince = true, now.Add(-time.Second)
	if l := LinesOf(&s, now)[0]; !l.Since.Equal(s.Servers[0].ImpairedSince) {
		t.Errorf("degraded since %v", l.Since)
	}
}

func TestASearchReturnsTheServersThatItFinds(t *testing.T) {
	for find, want := range map[string]string{"WEB1": "web1 up", "drained": "web3 draining", "draining": "web3 draining", "": ""} {
		v, err := Look(status.StreamOf(machines(".Xv")), nil, Query{Find: find, Limit: 1})
		if err != nil || len(v.Rows) != 1 {
			t.Fatalf("%q finds %+v, %v", find, v.Rows, err)
		}
		got := ""
		for _, l := range v.Rows[0].Matches {
			got += l.Name + " " + l.State
		}
		if got != want {
			t.Errorf("%q finds %q, want %q", find, got, want)
		}
	}
}

func TestARemovedServerHasALineWhileItDrains(t *testing.T) {
	s := machines(".v").Policies[0].Services[0]
	s.Draining = []status.DrainStatus{{Addr: s.Servers[1].Addr}, {Addr: "gone", Why: "removed", Active: 3, Until: now.Add(time.Minute)}}
	lines := LinesOf(&s, now)
	if len(lines) != 3 || lines[2].State != "draining" || lines[2].Note != "removed; cut off in 60s" {
		t.Errorf("got %+v", lines)
	}
}

func TestAGuestIsASorryServerOnlyInPlaceOfTheOthers(t *testing.T) {
	for letters, want := range map[string]string{
		"xS": "sorry warn",
		"SQ": "sorry warn", // Its source lists no server.
		".S": "unlisted ",
		"uS": "unlisted ",
		"S":  "unlisted ", // Its policy function selects the servers of a monitor.
	} {
		s := machines(letters).Policies[0].Services[0]
		s.BackupOf = "vrrp site"
		if l := LinesOf(&s, now)[len(s.Servers)]; l.Name+" "+string(l.Condition) != want || l.Clients != "ready" {
			t.Errorf("%s: %+v", letters, l)
		}
	}
}

func TestAnIsolatedDirectorCallsNoFailingServerUpOrReady(t *testing.T) {
	s := machines(".").Policies[0].Services[0]
	s.Servers[0].Why = reasons(reason.Isolated)
	for backupOf, clients := range map[string]string{"": "yes", "vrrp site": "no"} {
		s.BackupOf = backupOf
		if l := LinesOf(&s, now)[0]; l.State != "failing" || l.Condition != assess.Warn || l.Clients != clients || !l.Since.IsZero() {
			t.Errorf("as a backup of %q: %+v", backupOf, l)
		}
	}
}
