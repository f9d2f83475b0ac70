package joblog

import (
	"maps"
	"slices"
	"testing"
	"time"

	"luavs/engine/status"
)

func TestAnUnreadableRecordIsDeleted(t *testing.T) {
	d := disk{"damaged": []byte("[")}

	d.boot(at(0, 30), hourly(0))

	expect(t, "saved keys", slices.Collect(maps.Keys(d)), []string{"p.lua\x00a"})
}

func TestRecordsLastAsLongAsTheirJobs(t *testing.T) {
	d := disk{}
	d.boot(at(0, 30), hourly(0))
	r := d.boot(at(0, 31), hourly(0))

	r.log.Tidy(at(9, 0))
	expect(t, "records while the job exists", len(d), 1)

	r.Release(at(9, 0))
	r.log.Tidy(at(10, 0))
	expect(t, "records an hour after its release", len(d), 1)

	r.log.Tidy(at(10, 1))
	expect(t, "records after that", len(d), 0)
}

func TestTheEndOfARunDoesNotBringBackAForgottenRecord(t *testing.T) {
	d := disk{}
	r := d.boot(at(0, 30), hourly(0))
	r.Begin(at(1, 0))

	r.Forget()
	r.End(nil, at(1, 1))

	expect(t, "records", len(d), 0)
}

func TestLostRunsAreSummarisedAtIntervalsThatDouble(t *testing.T) {
	r := disk{}.boot(at(0, 0), jobEvery(time.Minute))
	r.Begin(at(0, 1))

	var reportedAt []int
	for minute := 2; minute <= 11; minute++ {
		r.Begin(at(0, minute))
		if len(events(r)) > len(reportedAt) {
			reportedAt = append(reportedAt, minute)
		}
	}
	expect(t, "minutes with a report", reportedAt, []int{2, 3, 5, 9})

	r.log.Close()
	expectEvent(t, r, "(2 runs since 2020-03-01 00:10:00)")
}

func TestTheDelayOfSummariesIsResetAfterAQuietHour(t *testing.T) {
	r := disk{}.boot(at(0, 30), hourly(0))
	r.lose(status.JobSkipped, singleRun(at(1, 0)), "busy", at(1, 0))

	r.log.Tidy(at(2, 1))
	expect(t, "remembered losses an hour after the delay", len(r.losses), 1)

	r.log.Tidy(at(2, 2))
	expect(t, "remembered losses after that", len(r.losses), 0)
}
