package poller_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/checktest"
	"luavs/checks/httpcheck"
	"luavs/checks/poller"
	"luavs/checks/program"
	"luavs/checks/servertest"
)

func TestPollerTakes(t *testing.T) {
	p := poller.NewPoller()
	for name, tt := range map[string]struct {
		check check.Check
		want  bool
	}{
		"tcp":      {checks.TCP{}, true},
		"http":     {checktest.Made(t, httpcheck.NewHTTP, httpcheck.HTTP{}), true},
		"https":    {checktest.Made(t, httpcheck.NewHTTP, httpcheck.HTTP{TLS: true}), false},
		"exec":     {&program.Exec{}, false},
		"function": {check.Func(func(context.Context, check.Target) check.Result { return check.Result{} }), false},
	} {
		if got := p.Takes(tt.check); got != tt.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestPollOnceReturnsTheSameResult(t *testing.T) {
	open, shut := checktest.Serve(t, checktest.Answers("hello", checktest.Closes)), servertest.Port(t)
	unconnected := checktest.Fail(check.Timeout, "no answer within 400ms (not connected)")
	for _, tt := range []struct {
		check check.Check
		late  check.Result // the timeout at the open port, if there is one
	}{
		{check: checks.TCP{}},
		{checks.TCP{Expect: []byte("x")}, checktest.Fail(check.Timeout, "no answer within 400ms (connected")}, // the server waits for a request
		{check: checks.TCP{Send: []byte("a"), Expect: []byte("hello")}},
		{check: checktest.Made(t, httpcheck.NewHTTP, httpcheck.HTTP{})},
	} {
		c := tt.check
		for addr, late := range map[netip.AddrPort]check.Result{open: tt.late, shut: {}, checktest.Full(t): unconnected} {
			t.Run(fmt.Sprint(c, " ", addr), func(t *testing.T) {
				want := checktest.AskFor(t, c, addr, late)
				alone := func(limit time.Duration) check.Result {
					return check.Within(limit, c).Check(t.Context(), check.Target{Addr: addr})
				}
				checktest.LeavesNothing(t, func() { checktest.Expect(t, checktest.WithTimeoutFor(late, alone), want) })
			})
		}
	}
}

// TestTenThousandRunsAtOnce has 10,000 connections that no program accepts, until they
// time out.
func TestTenThousandRunsAtOnce(t *testing.T) {
	servertest.Slow(t)
	const n = 10_000
	raiseFileLimit(t, n+200)
	addr := checktest.Full(t)
	checktest.LeavesNothing(t, func() {
		p := poller.NewPoller()
		a, stop := checktest.Running(t, p)
		defer stop()
		before := runtime.NumGoroutine()
		for i := range n {
			a.Ask(poller.Question{Check: checks.TCP{}, Target: check.Target{Addr: addr}, Limit: 3 * time.Second, For: i})
		}
		flush(t, a)
		servertest.Await(t, func() error {
			return servertest.Want(checktest.OpenFiles(t) > n, "%d open files", checktest.OpenFiles(t))
		})
		if more := runtime.NumGoroutine() - before; more > 0 {
			t.Errorf("%d more goroutines", more)
		}
		seen := map[int]bool{}
		var answers []poller.Answer
		for len(seen) < n {
			<-a.Ready()
			answers = a.Answers(answers)
			for _, answer := range answers {
				seen[answer.For.(int)] = true
				answer.Result.Took = 0
				checktest.Expect(t, answer.Result, checktest.Fail(check.Timeout, "no answer within 3s (not connected)"))
			}
		}
	})
}

// TestAskerContinuesItsBatch starts runs together. Their asker continues them at the
// time that Flush returned; the epoll gets those that are not done by then.
func TestAskerContinuesItsBatch(t *testing.T) {
	var slow sync.WaitGroup
	slow.Add(1)
	var responded atomic.Int32
	near := checktest.Serve(t, func(c *net.TCPConn) {
		c.Write([]byte("x"))
		checktest.AwaitAcknowledged(t, c)
		responded.Add(1)
		checktest.Hold(c)
	})
	far := checktest.Serve(t, func(c *net.TCPConn) { slow.Wait(); c.Write([]byte("x")); checktest.Hold(c) })
	checktest.LeavesNothing(t, func() {
		a, stop := checktest.Running(t, poller.NewPoller())
		defer stop()
		for i := range 2 * poller.BatchSize {
			addr := []netip.AddrPort{near, far}[i%2]
			a.Ask(poller.Question{Check: checks.TCP{Expect: []byte("x")}, Target: check.Target{Addr: addr}, Limit: checktest.Long, For: addr})
		}
		again := a.Flush()
		if wait := time.Until(again); again.IsZero() || wait > poller.BatchDelay {
			t.Fatalf("is to be called again in %v, want at most %v", wait, poller.BatchDelay)
		}
		if got := a.Answers(nil); len(got) > 0 {
			t.Errorf("%d answers before that", len(got))
		}
		servertest.Await(t, func() error {
			return servertest.Want(responded.Load() == poller.BatchSize, "the near server has responded %d times", responded.Load())
		})
		flush(t, a)
		if got := len(a.Answers(nil)); got != poller.BatchSize {
			t.Errorf("%d answers at that time, want %d", got, poller.BatchSize)
		}
		slow.Done()
		<-a.Ready()
		for _, answer := range a.Answers(nil) {
			answer.Result.Took = 0
			checktest.Expect(t, answer.Result, checktest.Pass)
		}
	})
}

// TestBatchTimeout has a timeout that is shorter than the delay of a batch.
func TestBatchTimeout(t *testing.T) {
	addr := checktest.Full(t)
	a, stop := checktest.Running(t, poller.NewPoller())
	defer stop()
	for range poller.BatchSize {
		a.Ask(poller.Question{Check: checks.TCP{}, Target: check.Target{Addr: addr}, Limit: time.Millisecond})
	}
	flush(t, a)
	for n := 0; n < poller.BatchSize; {
		<-a.Ready()
		for _, answer := range a.Answers(nil) {
			answer.Result.Took = 0
			checktest.Expect(t, answer.Result, checktest.Fail(check.Timeout, "no answer within 1ms (not connected)"))
			n++
		}
	}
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

// unanswered is a check that expects a response.
var unanswered = checks.TCP{Expect: []byte("x")}

func TestEndOfAskerDropsItsRuns(t *testing.T) {
	var opened, closed atomic.Int32
	addr := checktest.Serve(t, func(c *net.TCPConn) {
		opened.Add(1)
		checktest.Hold(c)
		closed.Add(1)
	})
	checktest.LeavesNothing(t, func() {
		p := poller.NewPoller()
		other, stop := checktest.Running(t, p)
		defer stop()
		ctx, cancel := context.WithCancel(t.Context())
		a := p.Asker(ctx)
		for range 5 {
			a.Ask(poller.Question{Check: unanswered, Target: check.Target{Addr: addr}, Limit: time.Hour})
		}
		other.Ask(poller.Question{Check: unanswered, Target: check.Target{Addr: addr}, Limit: checktest.Long})
		a.Flush()
		other.Flush()
		servertest.Await(t, func() error { return servertest.Want(opened.Load() == 6, "%d are connected", opened.Load()) })
		cancel()
		a.Ask(poller.Question{Check: unanswered, Target: check.Target{Addr: addr}, Limit: time.Hour})
		a.Flush()
		servertest.Await(t, func() error { return servertest.Want(closed.Load() == 5, "%d are closed", closed.Load()) })
		if got := a.Answers(nil); len(got) > 0 {
			t.Errorf("%d results after the end", len(got))
		}
	})
}

func TestEndOfPollerDropsAllRuns(t *testing.T) {
	addr := checktest.Serve(t, checktest.Hold)
	checktest.LeavesNothing(t, func() {
		p := poller.NewPoller()
		a, stop := checktest.Running(t, p)
		for range 100 {
			a.Ask(poller.Question{Check: unanswered, Target: check.Target{Addr: addr}, Limit: time.Hour})
		}
		a.Flush()
		stop()
	})
}

// TestIdlePollerAllowsVirtualTime checks that an idle Poller waits on a channel: with
// an epoll, virtual time would stand still.
func TestIdlePollerAllowsVirtualTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := poller.NewPoller()
		_, stop := checktest.Running(t, p)
		began := time.Now()
		time.Sleep(time.Hour)
		synctest.Wait()
		if time.Since(began) != time.Hour {
			t.Error("time is not virtual")
		}
		stop()
	})
}

// TestConnectOnlyIsNotAccepted checks that the program of a server does not notice
// checks that only connect.
func TestConnectOnlyIsNotAccepted(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := l.Addr().(*net.TCPAddr).AddrPort()
	for range 10 {
		checktest.Expect(t, checktest.Ask(t, checks.TCP{}, addr, checktest.Long), checktest.Passing("connected"))
	}
	l.(*net.TCPListener).SetDeadline(time.Now())
	if c, err := l.Accept(); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the server got a connection from %v", c)
	}
	l.Close()
}

func TestRunsReuseMemory(t *testing.T) {
	servertest.Installed(t, "nginx")
	web := checktest.Nginx(t, checktest.NginxSites)
	tests := map[string]poller.Question{
		"tcp":  {Check: checks.TCP{}, Target: check.Target{Addr: web}, Limit: checktest.Long},
		"http": {Check: checktest.Made(t, httpcheck.NewHTTP, httpcheck.HTTP{Status: checktest.Made(t, httpcheck.ParseStatusSet, "404")}), Target: check.Target{Addr: web}, Limit: checktest.Long},
	}
	for name, q := range tests {
		t.Run(name, func(t *testing.T) {
			a, stop := checktest.Running(t, poller.NewPoller())
			defer stop()
			var answers []poller.Answer
			timer := time.NewTimer(0)
			got := testing.AllocsPerRun(200, func() {
				for range 10 {
					a.Ask(q)
				}
				timer.Reset(time.Until(a.Flush()))
				for n := 0; n < 10; n += len(answers) {
					select {
					case <-a.Ready():
					case <-timer.C:
						a.Flush()
					}
					answers = a.Answers(answers)
				}
			})
			if got > 5 { // for ten runs
				t.Errorf("%v allocations in ten runs", got)
			}
		})
	}
}
