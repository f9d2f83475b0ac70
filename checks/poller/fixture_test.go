package poller_test

import (
	"net/netip"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/poller"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// wantsX is a check that waits until the server sends an x.
var wantsX = checks.TCP{Expect: []byte("x")}

func question(c check.Check, addr netip.AddrPort, limit time.Duration) poller.Question {
	return poller.Question{Check: c, Target: check.Target{Addr: addr}, Limit: limit}
}

// askTimes adds n runs of the same question, and numbers them in [poller.Question.For].
func askTimes(a *poller.Asker, n int, q poller.Question) {
	for i := range n {
		q.For = i
		a.Ask(q)
	}
}

// expectResults waits for the results of the n runs of [askTimes], all of which must be want.
func expectResults(t *testing.T, a *poller.Asker, n int, want check.Result) {
	t.Helper()
	finished := map[int]bool{}
	var answers []poller.Answer
	for len(finished) < n {
		<-a.Ready()
		answers = a.Answers(answers)
		for _, answer := range answers {
			finished[answer.For.(int)] = true
			answer.Result.Took = 0
			checktest.Expect(t, answer.Result, want)
		}
	}
}

func awaitCount(t *testing.T, what string, count *atomic.Int32, want int32) {
	t.Helper()
	servertest.Await(t, func() error {
		got := count.Load()
		return servertest.Want(got == want, "%d %s, want %d", got, what, want)
	})
}

// flush starts the runs of an asker, and continues them when it is time.
func flush(t *testing.T, a *poller.Asker) {
	t.Helper()
	servertest.Await(t, func() error { return servertest.Want(a.Flush().IsZero(), "runs wait for another Flush") })
}

// raiseFileLimit raises the limit of open files if it is lower.
func raiseFileLimit(t *testing.T, files uint64) {
	t.Helper()
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	if limit.Cur >= files {
		return
	}
	limit.Cur = files
	limit.Max = max(limit.Max, files)
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatalf("%d open files: %v; raise the limit (ulimit -n)", files, err)
	}
}
