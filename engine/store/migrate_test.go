package store

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var oldService = entry{bucketServices, "tcp 10.0.0.1:80"}

// openOld opens a state file with the entries of an earlier release, and then again, as at the next start.
func openOld(t *testing.T, entries map[entry]string) *Store {
	t.Helper()
	dir := t.TempDir()
	s := open(t, dir)
	for e, text := range entries {
		s.put(e, json.RawMessage(text))
	}
	s.stop()
	open(t, dir).stop()
	return open(t, dir).Store
}

func expectJSON(t *testing.T, what string, value any, want string) {
	t.Helper()
	text, err := json.Marshal(value)
	must(t, err)
	var got, wanted any
	must(t, json.Unmarshal(text, &got))
	must(t, json.Unmarshal([]byte(want), &wanted))
	if diff := cmp.Diff(wanted, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func TestCommandsAreDerivedFromTheStateOfServers(t *testing.T) {
	s := openOld(t, map[entry]string{oldService: `{
		"added": [
			{"origin": "added", "addr": "192.168.0.9:80", "name": "spare", "weight": 2},
			{"origin": "consul web", "addr": "192.168.0.2:80", "weight": 1}
		],
		"absent": [{"addr": "192.168.0.3:80", "name": "gone", "since": "2026-01-02T00:00:00Z", "mark": {"kind": "drain", "by": "bob"}}],
		"servers": [{
			"addr": "192.168.0.1:80", "weight": 5, "declared": 1,
			"mark": {"kind": "maintenance", "by": "alice", "why": "disk", "grace": 7,
				"since": "2026-01-01T00:00:00Z", "until": "2026-01-01T00:00:00Z", "expires": "2026-01-01T00:00:01Z"},
			"other_marks": [{"kind": "drain", "owner": "operator deploy"}, {"kind": "drain", "owner": "source"}]
		}]
	}`})

	service := s.Recall()[vip(1)]

	expectJSON(t, "commands", service.Commands, `{"records": [
		{"stamp": 1, "server": "192.168.0.9:80", "do": "add", "name": "spare", "weight": 2},
		{"stamp": 2, "server": "192.168.0.3:80", "do": "drain", "owner": "operator", "by": "bob",
			"absence": {"name": "gone", "since": "2026-01-02T00:00:00Z"}},
		{"stamp": 3, "server": "192.168.0.1:80", "do": "drain", "owner": "operator deploy"},
		{"stamp": 4, "server": "192.168.0.1:80", "do": "maintenance", "owner": "operator", "by": "alice", "why": "disk",
			"grace": 7, "since": "2026-01-01T00:00:00Z", "deadline": -1, "for": 1000000000},
		{"stamp": 5, "server": "192.168.0.1:80", "do": "weight", "weight": 5, "declared": 1}
	]}`)
	expectJSON(t, "the owner of the maintenance", service.Servers[0].AdminState.Owner, `"operator"`)
}

func TestADrainForAFailedCheckOfARegistryIsDropped(t *testing.T) {
	s := openOld(t, map[entry]string{oldService: `{"servers": [{
		"addr": "192.168.0.1:80",
		"mark": {"kind": "drain", "owner": "source", "failing": true},
		"other_marks": [{"kind": "drain", "owner": "window nightly"}]
	}]}`})

	server := s.Recall()[vip(1)].Servers[0]

	expectJSON(t, "the owner of the admin state", server.AdminState.Owner, `"window nightly"`)
	expectJSON(t, "other admin states", server.OtherAdminStates, `null`)
}

func TestTheDrainOfAnInterruptedRemedyGetsItsRun(t *testing.T) {
	const marks = "web.lua" + keySeparator + "remedy/marks/"
	s := openOld(t, map[entry]string{
		oldService: `{"commands": {"records": [
			{"server": "192.168.0.1:80", "do": "weight", "owner": "remedy"},
			{"server": "192.168.0.1:80", "do": "drain", "owner": "operator"},
			{"server": "192.168.0.1:80", "do": "drain", "owner": "remedy"},
			{"server": "192.168.0.2:80", "do": "drain", "owner": "remedy"}
		]}}`,
		{bucketValues, marks + "1"}:   `{"value": {"Service": "tcp 10.0.0.1:80", "Server": "192.168.0.1:80", "Owner": "remedy"}}`,
		{bucketValues, marks + "2"}:   `{"value": {"Service": "tcp 10.0.0.2:80", "Server": "192.168.0.2:80", "Owner": "remedy"}}`,
		{bucketValues, marks + "own"}: `{"value": {"count": 1}}`,
	})

	expectJSON(t, "commands", s.Recall()[vip(1)].Commands, `{"records": [
		{"server": "192.168.0.1:80", "do": "weight", "owner": "remedy"},
		{"server": "192.168.0.1:80", "do": "drain", "owner": "operator"},
		{"server": "192.168.0.1:80", "do": "drain", "owner": "remedy", "run": {"title": "remedy", "kind": "repair"}},
		{"server": "192.168.0.2:80", "do": "drain", "owner": "remedy"}
	]}`)
	expectJSON(t, "the values that remain", s.Values("web.lua").Names(""), `["remedy/marks/own"]`)
}

func TestASinglePeerBecomesAList(t *testing.T) {
	s := openOld(t, map[entry]string{
		{bucketRecords, "peer" + keySeparator + "web"}:  `"10.0.0.3"`,
		{bucketRecords, "share" + keySeparator + "web"}: `"lb1"`,
	})

	expectJSON(t, "peers", json.RawMessage(s.Records("peer").Recall()["web"]), `["10.0.0.3"]`)
	expectJSON(t, "another record", json.RawMessage(s.Records("share").Recall()["web"]), `"lb1"`)
}
