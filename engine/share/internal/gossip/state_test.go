package gossip

import (
	"encoding/json"
	"reflect"
	"testing"
)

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
		if !Replaces(c.winner, c.loser) || Replaces(c.loser, c.winner) || Replaces(c.winner, c.winner) {
			t.Errorf("%s: only %+v must replace %+v", name, c.winner, c.loser)
		}
	}
}

// firstFormat is a state as 0.5.0 sends it. Later releases must read and write it alike.
const firstFormat = `{"from":"10.0.0.2:8849","name":"lb1","release":"0.5.0","writer":"W","sequence":7,"stopping":true,"seen":{"W":2},` +
	`"orders":[{"key":"b3JkZXJzL2EvYg==","value":{"do":""},"by":"lb1","ttl":9,"age":1,"stamp":5,"version":{"writer":"W","number":1,"rank":2}}],` +
	`"values":[{"key":"dmFsdWVzL2EvYg==","value":1,"by":"lb1","stamp":6,"version":{"writer":"W","number":2}}],"drained":{"a":["b"]}}`

func TestTheFormatOfAStateStays(t *testing.T) {
	s, ok := parseState([]byte(firstFormat))
	text, _ := json.Marshal(s)
	if !ok || string(text) != firstFormat || s.Orders[0].Version.Rank != Given {
		t.Errorf("got %s, %v", text, ok)
	}
	if _, ok := parseState([]byte(`{"values":[{"key":"YQ==","value":1}]}`)); ok {
		t.Error("a record without a version is accepted")
	}
}

// A state that is accepted can be passed on to a third peer.
func FuzzParseState(f *testing.F) {
	f.Add([]byte(firstFormat))
	f.Add([]byte(`{"orders":[null],"seen":null}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		s, ok := parseState(text)
		passed, err := json.Marshal(s)
		again, _ := parseState(passed)
		if ok && (err != nil || len(again.Orders) != len(s.Orders)) || !ok && !reflect.DeepEqual(s, State{}) {
			t.Errorf("%+v has become %+v: %v", s, again, err)
		}
	})
}
