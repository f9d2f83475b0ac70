package joblog

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
)

// A disk is a saver that survives the job log.
type disk map[string][]byte

func (d disk) Recall() map[string][]byte { return d }

func (d disk) Save(key string, value any) {
	if value == nil {
		delete(d, key)
		return
	}
	d[key], _ = json.Marshal(value)
}

// boot starts a process with one job. The previous process has crashed.
func (d disk) boot(now time.Time, job model.Job) *Record {
	l := New(&history.Log{})
	l.UseSaver(d)
	return l.Acquire("p.lua", job, now)
}

// every is a schedule with a run at each multiple of a duration.
type every time.Duration

func (e every) Next(after time.Time) time.Time {
	return after.Truncate(time.Duration(e)).Add(time.Duration(e))
}

func jobEvery(interval time.Duration) model.Job {
	return model.Job{Schedule: every(interval), Tracking: &model.Tracking{ID: "a", Name: "a"}}
}

func hourly(catchUp time.Duration) model.Job {
	job := jobEvery(time.Hour)
	job.Tracking.CatchUp = catchUp
	return job
}

func at(hour, minute int) time.Time { return time.Date(2020, 3, 1, hour, minute, 0, 0, time.UTC) }

func events(r *Record) []string {
	var texts []string
	for _, entry := range r.log.history.Find(history.Query{}).Entries {
		texts = append(texts, entry.Text())
	}
	return texts
}

func expect[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func expectEvent(t *testing.T, r *Record, part string) {
	t.Helper()
	if got := strings.Join(events(r), "\n"); !strings.Contains(got, part) {
		t.Errorf("got the events %q, want one with %q", got, part)
	}
}
