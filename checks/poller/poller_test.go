package poller_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/httpcheck"
	"luavs/checks/poller"
	"luavs/checks/program"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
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
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

func TestPollOnceReturnsTheSameResult(t *testing.T) {
	open := checktest.Serve(t, checktest.Answers("hello", checktest.Closes))
	closed := servertest.Port(t)
	for _, tt := range []struct {
		check         check.Check
		timeoutIfOpen check.Result
	}{
		{check: checks.TCP{}},
		{check: wantsX, timeoutIfOpen: checktest.Fail(check.Timeout, "no answer within 400ms (connected")},
		{check: checks.TCP{Send: []byte("a"), Expect: []byte("hello")}},
		{check: checktest.Made(t, httpcheck.NewHTTP, httpcheck.HTTP{})},
	} {
		for addr, timeout := range map[netip.AddrPort]check.Result{
			open:              tt.timeoutIfOpen,
			closed:            {},
			checktest.Full(t): checktest.Fail(check.Timeout, "no answer within 400ms (not connected)"),
		} {
			t.Run(fmt.Sprint(tt.check, " ", addr), func(t *testing.T) {
				want := checktest.AskFor(t, tt.check, addr, timeout)
				pollOnce := func(limit time.Duration) check.Result {
					return check.Within(limit, tt.check).Check(t.Context(), check.Target{Addr: addr})
				}

				checktest.LeavesNothing(t, func() {
					got := checktest.WithTimeoutFor(timeout, pollOnce)
					checktest.Expect(t, got, want)
				})
			})
		}
	}
}

// TestTenThousandRunsAtOnce has 10,000 connections that no program accepts.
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

		askTimes(a, n, question(checks.TCP{}, addr, time.Second))
		flush(t, a)
		expectResults(t, a, n, checktest.Fail(check.Timeout, "no answer within 1s (not connected)"))

		// These never time out, so all are open at once on a slow machine too.
		askTimes(a, n, question(checks.TCP{}, addr, time.Hour))
		flush(t, a)
		servertest.Await(t, func() error {
			return servertest.Want(checktest.OpenFiles(t) > n, "%d open files", checktest.OpenFiles(t))
		})
		if more := runtime.NumGoroutine() - before; more > 0 {
			t.Errorf("%d more goroutines, want none", more)
		}
	})
}

// TestAskerContinuesItsBatch starts runs together. Their asker continues them at the time that Flush returned; the
// epoll gets those that are not done by then.
func TestAskerContinuesItsBatch(t *testing.T) {
	var responses atomic.Int32
	near := checktest.Serve(t, func(c *net.TCPConn) {
		io.WriteString(c, "x")
		checktest.AwaitAcknowledged(t, c)
		responses.Add(1)
		checktest.Hold(c)
	})
	delay, endDelay := context.WithCancel(t.Context())
	defer endDelay()
	far := checktest.Serve(t, func(c *net.TCPConn) {
		<-delay.Done()
		io.WriteString(c, "x")
		checktest.Hold(c)
	})
	checktest.LeavesNothing(t, func() {
		a, stop := checktest.Running(t, poller.NewPoller())
		defer stop()
		askTimes(a, poller.BatchSize, question(wantsX, far, checktest.Long))
		askTimes(a, poller.BatchSize, question(wantsX, near, checktest.Long))

		dueAt := a.Flush()
		if wait := time.Until(dueAt); dueAt.IsZero() || wait > poller.BatchDelay {
			t.Fatalf("the batch is due in %v, want at most %v", wait, poller.BatchDelay)
		}
		answers := a.Answers(nil)
		if len(answers) > 0 {
			t.Errorf("%d results before the batch is due, want none", len(answers))
		}

		awaitCount(t, "responses of the near server", &responses, poller.BatchSize)
		flush(t, a)
		answers = a.Answers(nil)
		if len(answers) != poller.BatchSize {
			t.Errorf("%d results when the batch is due, want %d", len(answers), poller.BatchSize)
		}

		endDelay()
		expectResults(t, a, poller.BatchSize, checktest.Pass)
	})
}

// TestBatchTimeout has a timeout that is shorter than the delay of a batch.
func TestBatchTimeout(t *testing.T) {
	a, stop := checktest.Running(t, poller.NewPoller())
	defer stop()
	askTimes(a, poller.BatchSize, question(checks.TCP{}, checktest.Full(t), time.Millisecond))

	flush(t, a)

	expectResults(t, a, poller.BatchSize, checktest.Fail(check.Timeout, "no answer within 1ms (not connected)"))
}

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
		askTimes(a, 5, question(wantsX, addr, time.Hour))
		other.Ask(question(wantsX, addr, checktest.Long))
		a.Flush()
		other.Flush()
		awaitCount(t, "opened connections", &opened, 6)

		cancel()
		a.Ask(question(wantsX, addr, time.Hour))
		a.Flush()

		awaitCount(t, "closed connections", &closed, 5)
		answers := a.Answers(nil)
		if len(answers) > 0 {
			t.Errorf("%d results after the end of the asker, want none", len(answers))
		}
	})
}

func TestEndOfPollerDropsAllRuns(t *testing.T) {
	addr := checktest.Serve(t, checktest.Hold)
	checktest.LeavesNothing(t, func() {
		p := poller.NewPoller()
		a, stop := checktest.Running(t, p)
		askTimes(a, 100, question(wantsX, addr, time.Hour))
		a.Flush()
		stop()
	})
}

// TestIdlePollerAllowsVirtualTime checks that an idle Poller waits on a channel: with an epoll, virtual time would
// stand still.
func TestIdlePollerAllowsVirtualTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := poller.NewPoller()
		_, stop := checktest.Running(t, p)
		began := time.Now()
		time.Sleep(time.Hour)
		synctest.Wait()
		if elapsed := time.Since(began); elapsed != time.Hour {
			t.Errorf("%v have passed, want exactly one virtual hour", elapsed)
		}
		stop()
	})
}

// TestConnectOnlyIsNotAccepted checks that the program of a server does not notice checks that only connect.
func TestConnectOnlyIsNotAccepted(t *testing.T) {
	const runs = 10
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	addr := listener.Addr().(*net.TCPAddr).AddrPort()

	for range runs {
		got := checktest.Ask(t, checks.TCP{}, addr, checktest.Long)
		checktest.Expect(t, got, checktest.Passing("connected"))
	}

	// A busy machine can stall a run until the kernel sends the delayed ACK, so single connections may get through.
	queued := countQueued(t, listener)
	if queued == runs {
		t.Errorf("the server has got all %d connections, want them reset during their handshake", runs)
	}
}

// A script under xinetd writes line by line, and its exit discards the lines that still wait for an acknowledgement.
func TestAResponseInPiecesArrivesBeforeTheReset(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		conn, err := listener.(*net.TCPListener).AcceptTCP()
		if err != nil {
			return
		}
		defer conn.Close()
		conn.SetNoDelay(false)
		conn.SetLinger(0)
		conn.Read(make([]byte, 1))
		io.WriteString(conn, "first ")
		io.WriteString(conn, "last")
	}()

	got := checktest.Ask(t, checks.TCP{Send: []byte("request"), Expect: []byte("last")}, listener.Addr().(*net.TCPAddr).AddrPort(), checktest.Long)

	if got.Outcome != check.Pass {
		t.Errorf("got %v, want a pass", got)
	}
}

// countQueued accepts and counts the connections that wait at a listener. One of its own marks the end of the queue.
func countQueued(t *testing.T, listener net.Listener) int {
	t.Helper()
	last, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer last.Close()
	for count := 0; ; count++ {
		conn, err := listener.Accept()
		if err != nil {
			t.Fatal(err)
		}
		conn.Close()
		if conn.RemoteAddr().String() == last.LocalAddr().String() {
			return count
		}
	}
}

func TestRunsReuseMemory(t *testing.T) {
	servertest.Installed(t, "nginx")
	web := checktest.Nginx(t, checktest.NginxSites)
	notFound := checktest.Made(t, httpcheck.ParseStatusSet, "404")
	for name, c := range map[string]check.Check{
		"tcp":  checks.TCP{},
		"http": checktest.Made(t, httpcheck.NewHTTP, httpcheck.HTTP{Status: notFound}),
	} {
		t.Run(name, func(t *testing.T) {
			a, stop := checktest.Running(t, poller.NewPoller())
			defer stop()
			var answers []poller.Answer
			timer := time.NewTimer(0)
			got := testing.AllocsPerRun(200, func() {
				askTimes(a, 10, question(c, web, checktest.Long))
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
			if got > 5 {
				t.Errorf("%v allocations in ten runs, want at most 5", got)
			}
		})
	}
}

// So many runs begin as a batch, which must not continue those that were aborted.
func TestAbortEndsOnlyTheUnwantedRuns(t *testing.T) {
	const runs, wanted = 20, 7
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	a, stop := checktest.Running(t, poller.NewPoller())
	defer stop()
	askTimes(a, runs, question(wantsX, silent.Addr().(*net.TCPAddr).AddrPort(), time.Hour))
	a.Flush()

	a.Abort(func(askedFor any) bool { return askedFor != wanted })
	flush(t, a)

	answers := a.Answers(nil)
	hasWanted := slices.ContainsFunc(answers, func(answer poller.Answer) bool { return answer.For == wanted })
	if len(answers) != runs-1 || hasWanted {
		t.Errorf("got %d results, want all %d but that of run %d", len(answers), runs, wanted)
	}
}
