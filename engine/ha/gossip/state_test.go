package gossip

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"reflect"
	"testing"
)

func expect[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func TestSeen(t *testing.T) {
	ours := Seen{"a": 2, "b": 1}

	both := ours.With(Seen{"a": 1, "b": 2, "c": 1})

	expect(t, "union", fmt.Sprint(both), "map[a:2 b:2 c:1]")
	expect(t, "the union has all of a part", both.HasAll(ours), true)
	expect(t, "a part has all of the union", ours.HasAll(both), false)
}

func TestTheSizeLimitOfAState(t *testing.T) {
	expect(t, "error at the limit", checkSize(MaxState), nil)
	expect(t, "fails above it", checkSize(MaxState+1) != nil, true)
}

func TestReplaces(t *testing.T) {
	drain, resume := Version{"a", 1, Override}, Version{"b", 1, Given}
	onlyA, onlyB, both := Seen{"a": 1}, Seen{"b": 1}, Seen{"a": 1, "b": 1}
	for name, c := range map[string]struct{ winner, loser Side }{
		"a new record":                      {Side{drain, 1, onlyA}, Side{}},
		"a deletion":                        {Side{Seen: onlyA}, Side{drain, 1, onlyA}},
		"a successor, whatever the clocks":  {Side{resume, 1, both}, Side{drain, 9, onlyA}},
		"the rank, if neither knew":         {Side{drain, 1, onlyA}, Side{resume, 9, onlyB}},
		"then the stamp":                    {Side{drain, 2, onlyA}, Side{Version{"b", 1, Override}, 1, onlyB}},
		"then the writer":                   {Side{Version{"b", 1, Override}, 1, onlyB}, Side{drain, 1, onlyA}},
		"the rank, if both knew of a third": {Side{drain, 1, both}, Side{resume, 9, both}},
	} {
		expect(t, name+": the winner replaces the loser", Replaces(c.winner, c.loser), true)
		expect(t, name+": the loser replaces the winner", Replaces(c.loser, c.winner), false)
		expect(t, name+": the winner replaces itself", Replaces(c.winner, c.winner), false)
	}
}

// firstFormat is a state as 0.5.0 sends it. Later releases must read and write it alike.
const firstFormat = `{"from":"10.0.0.2:8849","name":"lb1","release":"0.5.0","writer":"W","sequence":7,` +
	`"stopping":true,"seen":{"W":2},` +
	`"orders":[{"key":"b3JkZXJzL2EvYg==","value":{"do":""},"by":"lb1","ttl":9,"age":1,"stamp":5,` +
	`"version":{"writer":"W","number":1,"rank":2}}],` +
	`"values":[{"key":"dmFsdWVzL2EvYg==","value":1,"by":"lb1","stamp":6,"version":{"writer":"W","number":2}}],` +
	`"drained":{"a":["b"]}}`

func TestTheFormatOfAStateStays(t *testing.T) {
	s, ok := parseState([]byte(firstFormat))

	if !ok {
		t.Fatal("the state is refused, want it accepted")
	}
	expect(t, "encoded again", string(s.encode()), firstFormat)
	expect(t, "rank", s.Overrides[0].Version.Rank, Given)
}

func TestInvalidStatesAreRefused(t *testing.T) {
	node := &Node{sockets: &sockets{peers: []netip.AddrPort{netip.MustParseAddrPort("10.0.0.2:1")}}}
	for text, want := range map[string]bool{
		`{"from":"10.0.0.2:1"}`: true,
		`{"from":"10.0.0.2:2"}`: false,
		`{"from":"10.0.0.2:1"`:  false,
		`{"from":"10.0.0.2:1","values":[{"key":"YQ==","value":1}]}`:              false,
		`{"from":"10.0.0.2:1","orders":[{"key":"YQ==","version":{"number":1}}]}`: false,
	} {
		_, ok := delegate{node}.parse([]byte(text))

		expect(t, "accepts "+text, ok, want)
	}
}

// A state that is accepted can be passed on to a third peer.
func FuzzParseState(f *testing.F) {
	f.Add([]byte(firstFormat))
	f.Add([]byte(`{"orders":[null],"seen":null}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		s, ok := parseState(text)
		if !ok {
			expect(t, "a refused state is empty", reflect.DeepEqual(s, State{}), true)
			return
		}

		passed, err := json.Marshal(s)

		expect(t, "error of encoding", err, nil)
		again, _ := parseState(passed)
		expect(t, "overrides after passing it on", len(again.Overrides), len(s.Overrides))
	})
}
