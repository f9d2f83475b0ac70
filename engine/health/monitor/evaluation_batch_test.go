package monitor

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
)

// A batchRig has a batch of evaluations that run in goroutines. The second and the fourth of five wait for a minute.
type batchRig struct {
	*fakeLoop
	servers  []*fakeServer
	messages chan func()

	// replacePolicy cancels the background work so far, as a reload does.
	replacePolicy func()

	// started counts the evaluators that have begun without being cancelled.
	started chan struct{}
}

func startBatch(t *testing.T) *batchRig {
	const serverCount = 5
	r := &batchRig{fakeLoop: newLoop(), messages: make(chan func(), 2*serverCount), started: make(chan struct{}, serverCount)}
	policyCtx, cancel := context.WithCancel(t.Context())
	r.replacePolicy = func() {
		cancel()
		policyCtx = t.Context()
		r.set.Reload()
	}
	r.set.Background = func(work func(context.Context) func()) {
		ctx := policyCtx
		go func() { r.messages <- work(ctx) }()
	}

	for i := range serverCount {
		wait := time.Duration(i%2) * time.Minute
		declared := evaluatedCheck("", 0, func(ctx context.Context) check.Result {
			if ctx.Err() == nil {
				r.started <- struct{}{}
				time.Sleep(wait)
			}
			return rejected
		})
		declared.Timeout = time.Hour
		r.servers = append(r.servers, newServer(fmt.Sprintf("192.168.0.%d", i+1), declared))
	}
	r.load(config.Config{}, r.servers...)

	var evaluations []*evaluation
	for _, m := range r.set.all {
		r.set.limiter.acquire(m, time.Now())
		responded := check.Result{Outcome: check.Pass, Response: &check.Response{Body: "page"}}
		evaluations = append(evaluations, r.set.probeEnded(m, responded, time.Now()))
	}
	r.set.evaluate(evaluations...)
	return r
}

// run handles messages for a time, and returns a letter for each server: y if it has a result, and otherwise n.
func (r *batchRig) run(d time.Duration) (answered string) {
	end := time.After(d)
	for {
		select {
		case handle := <-r.messages:
			handle()
		case <-end:
			for _, server := range r.servers {
				answered += map[bool]string{true: "y", false: "n"}[server.monitors[0].Answered()]
			}
			return answered
		}
	}
}

func TestAWaitingEvaluatorDoesNotHoldUpItsBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startBatch(t)

		expect(t, "soon", r.run(2*batchPatience), "ynyny")
		expect(t, "after one wait", r.run(time.Minute), "yyyyy")
		expect(t, "running", r.set.limiter.running, 0)
	})
}

func TestTheRestOfABatchDoesNotBeginAfterAReload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startBatch(t)
		synctest.Wait()
		r.replacePolicy()

		expect(t, "results", r.run(time.Hour), "nnnnn")
		expect(t, "evaluators that have begun", len(r.started), 2)
		expect(t, "running", r.set.limiter.running, 0)
		expect(t, "the backlog", r.set.limiter.backlog.bytes, 0)
	})
}
