package engine

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"os"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"luavs/checks"
	"luavs/checks/servertest"
	"luavs/engine/internal/problems"
	"luavs/engine/model"
	"luavs/ipvs"
)

// savedRecords is a keeper with what an earlier process has saved.
type savedRecords map[string][]byte

func (savedRecords) Keep(string, any)            {}
func (r savedRecords) Recall() map[string][]byte { return r }

// The file never changes. For a new field of a problem, add another one.
func TestSavedProblemsOfEarlierVersionsAreResolved(t *testing.T) {
	text, err := os.ReadFile("testdata/open-problems-0.4.json")
	if err != nil {
		t.Fatal(err)
	}
	var want []model.Problem
	strict := json.NewDecoder(bytes.NewReader(text))
	strict.DisallowUnknownFields()
	if err := strict.Decode(&want); err != nil {
		t.Fatalf("%v; names in saved files must never change", err)
	}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[model.Problem]()) {
		if field.Tag.Get("json") == "-" {
			continue
		}
		hasIt := func(p model.Problem) bool { return !reflect.ValueOf(p).FieldByName(field.Name).IsZero() }
		if field.Name != "Silenced" && !slices.ContainsFunc(want, hasIt) { // a silenced problem is never saved
			t.Errorf("no saved problem has the field %s", field.Name)
		}
	}

	var tracker problems.Tracker
	tracker.UseKeeper(savedRecords{"open": text})
	started := time.Now()
	if changes := tracker.Update(problems.Survey{Present: want}, started); len(changes) > 0 {
		t.Errorf("a restart repeats %+v", changes)
	}
	var got []model.Problem
	for _, c := range tracker.Update(problems.Survey{}, started.Add(time.Hour)) {
		got = append(got, c.Problem)
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("resolved %+v, want %+v", got, want)
	}
}

// BenchmarkSurvey measures one survey of 1,000 virtual servers with 5 servers each.
func BenchmarkSurvey(b *testing.B) {
	const services, servers = 1000, 5
	for _, c := range []struct {
		name     string
		outcome  checks.Outcome
		problems int
	}{{"healthy", checks.Pass, 0}, {"all down", checks.Fail, services * (servers + 1)}} {
		b.Run(c.name, func(b *testing.B) {
			e := New(ipvs.NewMemory(), slog.New(slog.DiscardHandler))
			var running sync.WaitGroup
			defer running.Wait()
			ctx, stop := context.WithCancel(b.Context())
			defer stop()
			running.Go(func() { e.Run(ctx) })
			check := farm(always(checks.Result{Outcome: c.outcome})).Services[0].Servers[0].Checks[0]
			check.Shared = true
			if err := e.Load(ctx, sharingFarm(services, servers, check)); err != nil {
				b.Fatal(err)
			}
			servertest.Await(b, func() error {
				found, _ := e.survey(ctx) // an error leaves it without policies
				isSettled := len(found.Policies) > 0 && len(found.Starting) == 0
				return servertest.Want(isSettled && len(found.Present) == c.problems, "%d problems, %d starting",
					len(found.Present), len(found.Starting))
			})
			var tracker problems.Tracker
			b.ReportAllocs()
			for b.Loop() {
				found, err := e.survey(ctx)
				if err != nil {
					b.Fatal(err)
				}
				tracker.Update(found, time.Now())
			}
		})
	}
}
