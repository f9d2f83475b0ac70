package plan_test

import (
	"fmt"
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/engine/logtest"
	"luavs/engine/plan"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

func TestOnlySomeStepsOfManyAreLogged(t *testing.T) {
	var o plan.ApplyResult
	var want ipvs.Table
	for n := range 100 {
		want = append(want, tabletest.Table(fmt.Sprintf("%d rr: 1=1 2=1", n))...)
	}
	o.Apply(ipvs.NewMemory(), plan.Plan(nil, want))
	again := plan.Plan(nil, want)
	o.Apply(&tabletest.RejectingKernel{Memory: ipvs.NewMemory(), Not: tabletest.Addrs("1 2")}, again)
	var text logtest.Text
	services := 0
	steps := plan.StepLog{Log: slog.New(slog.NewTextHandler(&text, nil))}
	accepted, rejected := steps.Add(o, time.Minute, func(plan.Step, error) bool { services++; return true })
	steps.Flush()
	steps.Flush()
	if accepted != 300+100 || rejected != 200 || services != 100 {
		t.Errorf("%d accepted, %d rejected, of %d services", accepted, rejected, services)
	}
	log := text.Take()
	for what, times := range map[string]int{
		"change=\"+": 2 * plan.MaxLogged, "kernel rejected a change": plan.MaxLogged,
		`changes=400 omitted=360`: 1, `services=100 omitted=60`: 1,
	} {
		if n := strings.Count(log, what); n != times {
			t.Errorf("%s: %d times, want %d in\n%s", what, n, times, log)
		}
	}
}

func TestSomeErrorsAreInconclusive(t *testing.T) {
	for err, want := range map[error]bool{
		fmt.Errorf("add: %w", syscall.EINVAL):      false,
		fmt.Errorf("add: %w", ipvs.ErrNoAnswer):    true,
		fmt.Errorf("add: %w", syscall.EOPNOTSUPP):  true,
		fmt.Errorf("set: %w", ipvs.ErrNoService):   false,
		fmt.Errorf("add: %w", ipvs.ErrNoScheduler): false,
	} {
		if got := plan.IsInconclusive(err); got != want {
			t.Errorf("%v: %v", err, got)
		}
	}
}
