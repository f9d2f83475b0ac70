package cli

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"luavs/internal/testkit/servertest"
)

func TestJSONSaysWhetherACommandChangedAnything(t *testing.T) {
	servertest.Slow(t)
	socket := serveTwoServers(t, new(atomic.Bool))

	for _, step := range []struct {
		line    string
		changed []bool // for each server
	}{
		{"drain a --wait", []bool{true}},
		{"drain a --wait", []bool{false}},
		{"drain a --owner deploy", []bool{true}},
		{"drain a", []bool{false}},
		{"drain a b --keep 0", []bool{false, true}},
		{"maintenance a", []bool{true}},
		{"maintenance a", []bool{false}},
		{"maintenance a --why disk", []bool{true}},
		{"maintenance a --why disk --for 1h", []bool{true}},
		{"resume a b --wait", []bool{true, true}},
		{"resume a b --wait", []bool{false, false}},
		{"weight a 1", []bool{false}},
		{"weight a 5", []bool{true}},
		{"add 192.0.2.9:80 --name c", []bool{true}},
		{"add 192.0.2.9:80 --name c", []bool{false}},
		{"add 192.0.2.9:80 --name c --weight 2", []bool{true}},
		{"remove c", []bool{true}},
	} {
		var out, errs bytes.Buffer

		code := Main(append(strings.Fields(step.line), "--json", "--listen", socket), Env{Out: &out, Err: &errs})

		var result struct {
			Changed bool `json:"changed"`
			Servers []struct {
				Changed bool `json:"changed"`
			} `json:"servers"`
		}
		if err := json.Unmarshal(out.Bytes(), &result); err != nil || code != ExitOK {
			t.Fatalf("%s: got exit code %d and %v, want only JSON:\n%s%s", step.line, code, err, &out, &errs)
		}
		var got []bool
		for _, s := range result.Servers {
			got = append(got, s.Changed)
		}
		if !slices.Equal(got, step.changed) || result.Changed != slices.Contains(step.changed, true) {
			t.Errorf("%s: got %s, want changed = %v", step.line, &out, step.changed)
		}
	}
}
