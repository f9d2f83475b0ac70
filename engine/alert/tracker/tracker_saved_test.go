package tracker

import (
	"encoding/json"
	"strconv"
	"testing"
	"time"

	"luavs/engine/model/problem"
)

// A memorySaver stands in for the state file.
type memorySaver struct {
	t       *testing.T
	records map[string][]byte
	writes  int
}

func newSaver(t *testing.T) *memorySaver { return &memorySaver{t: t, records: map[string][]byte{}} }

func (k *memorySaver) Recall() map[string][]byte { return k.records }

func (k *memorySaver) Save(key string, value any) {
	record, err := json.Marshal(value)
	if err != nil {
		k.t.Fatal(err)
	}
	k.records[key] = record
	k.writes++
}

// newTracker returns the tracker of a new process that uses the saver.
func (k *memorySaver) newTracker() *Tracker {
	tracker := &Tracker{}
	tracker.UseSaver(k)
	return tracker
}

func TestARestartNeitherRepeatsAProblemNorEndsItEarly(t *testing.T) {
	diagnosing := Survey{Diagnosing: true}
	for _, tt := range []struct {
		name    string
		problem problem.Problem
		after   []step
	}{
		{"a problem that persists is not reported again", degraded, []step{
			{0, found(), nil},
			{29, found(degraded), nil},
		}},
		{"the downtime does not count as absence", degraded, []step{
			{0, found(), nil},
			{29, found(), nil},
			{30, found(), ends(degraded)},
		}},
		{"most kinds need 30 seconds to be found again", isolated, []step{
			{0, found(), nil},
			{29, found(), nil},
			{30, found(), ends(isolated)},
		}},
		{"the state of a server is known once its policy runs", down, []step{
			{0, Survey{}, nil},
			{1, found(), ends(down)},
		}},
		{"a finding ends as soon as the diagnosis is complete", finding, []step{
			{0, diagnosing, nil},
			{1, found(), ends(finding)},
		}},
		{"a finding outlasts a slow diagnosis", finding, []step{
			{0, diagnosing, nil},
			{100, diagnosing, nil},
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			saver := newSaver(t)
			previous := saver.newTracker()
			previous.Update(found(tt.problem), at(-1000))
			previous.Update(found(tt.problem), at(-900))

			play(t, saver.newTracker(), tt.after)
		})
	}
}

func TestOnlyReportedAndUnresolvedProblemsAreSaved(t *testing.T) {
	saver := newSaver(t)
	play(t, saver.newTracker(), []step{
		{0, found(down), begins(down)},
		{1, found(degraded), ends(down)},
	})

	play(t, saver.newTracker(), []step{
		{100, found(down, degraded), begins(down)},
		{105, found(down, degraded), begins(degraded)},
	})
}

func TestASurveyWithoutChangesWritesNothing(t *testing.T) {
	saver := newSaver(t)
	tracker := saver.newTracker()

	tracker.Update(found(down), at(0))
	tracker.Update(found(down), at(5))

	if saver.writes != 1 {
		t.Errorf("got %d writes, want 1", saver.writes)
	}
}

func TestProblemsBeyondTheLimitAreReportedAgainAfterARestart(t *testing.T) {
	var oldest []problem.Problem
	for i := range maxSaved {
		oldest = append(oldest, down.About(strconv.Itoa(i)))
	}
	all := append(oldest, isolated)
	saver := newSaver(t)
	previous := saver.newTracker()
	previous.Update(found(oldest...), at(0))
	previous.Update(found(all...), at(1))

	play(t, saver.newTracker(), []step{{100, found(all...), begins(isolated)}})
}

func TestADamagedRecordOnlyRepeatsProblems(t *testing.T) {
	saver := newSaver(t)
	saver.records[savedKey] = []byte(`[{"name":`)

	play(t, saver.newTracker(), []step{{0, found(down), begins(down)}})
}

func TestARestoredProblemHasTheNameOfItsVIP(t *testing.T) {
	saver := newSaver(t)
	saver.records[savedKey] = []byte(`[{"name": "vip-fault", "vip": "vrrp web"}]`)
	tracker := saver.newTracker()
	start := time.Now()

	tracker.Update(Survey{}, start)
	ended := tracker.Update(Survey{}, start.Add(time.Hour))

	if len(ended) != 1 {
		t.Fatalf("got the changes %+v, want the end of the problem", ended)
	}
	if got, want := ended[0].Problem.VIPName, "web"; got != want {
		t.Errorf("got the name %q, want %q", got, want)
	}
}
