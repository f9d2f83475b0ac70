package control

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/alert/tracker"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/ipvs/sorrypage"
)

// A survey collects the problems of all policies. A tracker compares consecutive surveys, and reports which problems
// have begun or were resolved.

// savedRecords is a store with the records that an earlier process has saved. It saves nothing itself.
type savedRecords map[string][]byte

func (savedRecords) Save(string, any)            {}
func (r savedRecords) Recall() map[string][]byte { return r }

// readSavedProblems returns the open problems that a version saved, both as JSON and decoded. The file must never
// change; a new field of a problem needs an additional file.
func readSavedProblems(t *testing.T, version string) ([]byte, []problem.Problem) {
	t.Helper()
	encoded, err := os.ReadFile("testdata/open-problems-" + version + ".json")
	must(t, err)

	var decoded []problem.Problem
	decoder := json.NewDecoder(bytes.NewReader(encoded))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&decoded); err != nil {
		t.Fatalf("%v; names in saved files must never change", err)
	}
	return encoded, decoded
}

// If no saved problem had a field, no test would notice a change of its name in JSON.
func TestTheSavedProblemsCoverEachField(t *testing.T) {
	var saved []problem.Problem
	for _, version := range []string{"0.4", "0.8", "0.9"} {
		_, ofVersion := readSavedProblems(t, version)
		saved = append(saved, ofVersion...)
	}

	for _, field := range reflect.VisibleFields(reflect.TypeFor[problem.Problem]()) {
		// Some fields are left out of the JSON form, and a silenced problem is not saved at all.
		isNeverSaved := field.Tag.Get("json") == "-" || field.Name == "Silenced"
		if isNeverSaved {
			continue
		}
		hasField := func(p problem.Problem) bool { return !reflect.ValueOf(p).FieldByName(field.Name).IsZero() }
		if !slices.ContainsFunc(saved, hasField) {
			t.Errorf("no saved problem has the field %s, want at least one", field.Name)
		}
	}
}

func TestSavedProblemsOfEarlierVersionsAreResolvedAndNotRepeated(t *testing.T) {
	encoded, saved := readSavedProblems(t, "0.4")
	var tr tracker.Tracker
	tr.UseSaver(savedRecords{"open": encoded})
	start := time.Now()

	changes := tr.Update(tracker.Survey{Present: saved}, start)
	if len(changes) > 0 {
		t.Errorf("while the problems last: got the changes %+v, want none", changes)
	}

	changes = tr.Update(tracker.Survey{}, start.Add(time.Hour))
	var resolved []problem.Problem
	for _, c := range changes {
		resolved = append(resolved, c.Problem)
	}
	if !reflect.DeepEqual(resolved, saved) {
		t.Errorf("once they are gone: %+v are resolved, want %+v", resolved, saved)
	}
}

// BenchmarkSurvey measures one survey of 1,000 virtual servers with 5 servers each.
func BenchmarkSurvey(b *testing.B) {
	const services, serversOfEach = 1000, 5
	cases := []struct {
		name     string
		probe    check.Check
		problems int
	}{
		{"healthy", passes, 0},

		// Each server that is down is a problem, and so is each service without servers.
		{"all down", fails, services * (serversOfEach + 1)},
	}
	for _, bc := range cases {
		b.Run(bc.name, func(b *testing.B) {
			check := farmCheck(bc.probe)
			check.Shared = true
			e := New(Options{Kernel: ipvs.NewMemory(), Log: discardLog})
			startEngine(b, e)
			mustLoad(b, e, sharingFarm(services, serversOfEach, check))
			servertest.Await(b, func() error {
				found, err := e.survey(b.Context())
				if err != nil {
					return err
				}
				isSettled := len(found.Policies) > 0 && len(found.Starting) == 0
				isReady := isSettled && len(found.Present) == bc.problems
				return servertest.Want(isReady, "%d problems, %d starting", len(found.Present), len(found.Starting))
			})
			var tracker tracker.Tracker

			b.ReportAllocs()
			for b.Loop() {
				found, err := e.survey(b.Context())
				must(b, err)
				tracker.Update(found, time.Now())
			}
		})
	}
}

// selectsNobody is a policy function that gives no server any clients, and still reports a quorum.
type selectsNobody struct{}

func (selectsNobody) Decide(context.Context, *model.ServiceView) (model.Decision, error) {
	return model.Decision{Quorum: model.QuorumGained}, nil
}

func TestASurveyExaminesAServiceOnItsSorryPageAlthoughAllChecksPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := New(Options{Kernel: ipvs.NewMemory(), Log: discardLog, Simulated: true})
		startEngine(t, e)
		config := farm(passes)
		config.Services[0].Decider = selectsNobody{}
		config.Services[0].SorryPage = &sorrypage.Page{}

		mustLoad(t, e, config)
		advance(time.Minute)

		isOutage := func(entry history.Entry) bool { return entry.Kind == history.Problem }
		if entries := e.History().Find(history.Query{}).Entries; !slices.ContainsFunc(entries, isOutage) {
			t.Errorf("got the history %+v, want the outage in it", entries)
		}
	})
}
