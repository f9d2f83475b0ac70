package summary

import (
	"testing"

	"luavs/engine/status"
)

func TestAFailedJobComesFirstAmongMoreThanAViewShows(t *testing.T) {
	failed := status.JobStatus{Name: "backup", Last: status.JobRun{Error: "disk full"}}
	jobs := append(make([]status.JobStatus, maxJobs), failed)

	shown, more := jobsToShow(status.Status{Policies: []status.PolicyStatus{{Jobs: jobs}}})

	if len(shown) != maxJobs || more != 1 {
		t.Fatalf("got %d jobs and %d more, want %d and 1", len(shown), more, maxJobs)
	}
	if shown[0].Name != failed.Name {
		t.Errorf("the first job is %q, want %q", shown[0].Name, failed.Name)
	}
}
