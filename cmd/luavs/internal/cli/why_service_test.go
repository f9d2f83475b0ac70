package cli

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/status"
)

func TestWhyShowsEachProblemOfAVirtualServer(t *testing.T) {
	shop := status.ServiceStatus{Name: "shop", Problem: "no memory", Decision: &status.DecisionStatus{}, Open: []model.Problem{
		model.NewProblem(model.ProblemKernelRejected, "no memory"), model.NewProblem(model.ProblemSourceFailed, "token refused"),
	}}
	all := status.Status{Policies: []status.PolicyStatus{{Services: []status.ServiceStatus{shop}}}}
	var out strings.Builder
	findServices(all, "shop")[0].print(&out, time.Now())
	for _, want := range []string{"PROBLEM no memory", "PROBLEM token refused", "source-failed"} {
		if strings.Count(out.String(), want) != 1 {
			t.Errorf("want %q once in:\n%s", want, &out)
		}
	}
}
