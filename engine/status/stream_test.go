package status

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/ipvs"
)

func TestAStreamIsWrittenAsTheWholeStatus(t *testing.T) {
	all := Status{Problems: []string{`"services":[`}, Policies: []PolicyStatus{
		{Name: `"services":[]`, Services: []ServiceStatus{{Name: "a"}, {Name: "b"}}}, {Name: "none", Services: []ServiceStatus{}},
	}}
	var got, want strings.Builder
	json.NewEncoder(&want).Encode(all)
	if err := StreamOf(all).WriteJSON(&got); err != nil || got.String() != want.String() {
		t.Errorf("%v\ngot  %swant %s", err, &got, &want)
	}
}

func TestHistoryHasTenMinutes(t *testing.T) {
	var h Recorder
	for i := range uint64(201) {
		h.Observe(&ipvs.Entry{Stats: ipvs.Stats{Connections: 1e6 + 15*i, InBytes: 500 * i}}, time.Unix(int64(5*i), 0))
	}
	before := h
	h.Observe(&ipvs.Entry{}, time.Unix(1060, 0)) // zeroed, and read a minute later
	if len(h.Traffic) != 60 || h.Traffic[53] != 3 || h.Traffic[54] != 0 || before.Rate() != 3 || before.ByteRate != 100 {
		t.Errorf("%+v\n%+v", before, h)
	}
}

func TestACheckHasItsLast30Outcomes(t *testing.T) {
	recent := model.Outcomes(0).With(check.Unknown).With(check.Degraded).With(check.Fail)
	first := recent.String()
	for range 29 {
		recent = recent.With(check.Pass)
	}
	if first != "?~x" || recent.String() != "x"+strings.Repeat(".", 29) {
		t.Errorf("%s, then %v", first, recent)
	}
}

func TestStreamKeepsTheServicesOfFindings(t *testing.T) {
	all := Status{Policies: []PolicyStatus{{Name: "web"}}, Findings: []Finding{{Services: []string{"shop"}}}}
	var text bytes.Buffer
	if err := StreamOf(all).WriteJSON(&text); err != nil {
		t.Fatal(err)
	}
	if got, err := ReadJSON(&text); err != nil || !reflect.DeepEqual(got.Findings, all.Findings) {
		t.Errorf("read %+v, %v", got.Findings, err)
	}
}
