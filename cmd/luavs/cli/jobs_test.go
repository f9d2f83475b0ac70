package cli

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/status"
)

func TestJobsListsAJobOfAnotherDirectorAsStandingBy(t *testing.T) {
	now := time.Now()
	job := status.JobStatus{
		Policy: "web.lua", Name: "backup", Schedule: "@daily", Next: now.Add(time.Hour),
		Standby: "lb1 is in charge", LastElsewhere: now.Add(-time.Minute),
	}
	var out strings.Builder

	printJobs(&out, []status.JobStatus{job}, now)

	const want = "ago elsewhere - standing by: lb1 is in charge web.lua"
	if got := strings.Join(strings.Fields(out.String()), " "); !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
}
