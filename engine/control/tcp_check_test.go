package control

import (
	"fmt"
	"net"
	"testing"
	"time"

	"luavs/checks"
	"luavs/checks/connect"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// Plain TCP checks do not get a goroutine each, but run in a poller on real sockets, so this test needs real time. With
// a limit of one concurrent run, a single run that never gave its slot back after a reload would stop all checks.
func TestTCPChecksKeepRunningAcrossReloads(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	addr := listener.Addr().(*net.TCPAddr).AddrPort()
	e := New(Options{Kernel: ipvs.NewMemory(), Log: discardLog})
	startEngine(t, e)

	for range 3 {
		config := farmWith(func(c *model.Check) {
			c.Probe = checks.TCP{Route: connect.Route{Addr: addr.Addr(), Port: addr.Port()}}
			c.Schedule = schedule.Every(10 * time.Millisecond)
		})
		config.ProbesAtOnce = 1

		mustLoad(t, e, config)

		awaitThreeMoreRuns(t, e)
	}
}

// awaitThreeMoreRuns waits until each server of the first service is up, and its check has run three more times.
func awaitThreeMoreRuns(t *testing.T, e *Engine) {
	t.Helper()
	before := firstServiceStatus(t, e).Servers
	servertest.Await(t, func() error {
		for i, srv := range firstServiceStatus(t, e).Servers {
			if srv.State != model.StateUp {
				return fmt.Errorf("server %s is %v, want up", srv.Name, srv.State)
			}
			if got, want := srv.Checks[0].Runs, before[i].Checks[0].Runs+3; got < want {
				return fmt.Errorf("the check of server %s has run %d times, want %d", srv.Name, got, want)
			}
		}
		return nil
	})
}

func TestFrequentReloadsLetARunOfThePollerTimeOut(t *testing.T) {
	servertest.Slow(t)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer silent.Close()
	addr := silent.Addr().(*net.TCPAddr).AddrPort()
	e := New(Options{Kernel: ipvs.NewMemory(), Log: discardLog})
	startEngine(t, e)

	servertest.Await(t, func() error {
		mustLoad(t, e, farmWith(func(c *model.Check) {
			c.Probe = checks.TCP{Route: connect.Route{Addr: addr.Addr(), Port: addr.Port()}, Expect: []byte("hello")}
			c.Timeout = 1500 * time.Millisecond // This is more than the longest pause of Await.
		}))
		state := firstServiceStatus(t, e).Servers[0].State
		return servertest.Want(state == model.StateDown, "the server is %v, want down", state)
	})
}

// With a limit of one concurrent run, the run of the old check would keep the new one waiting until its timeout.
func TestAReloadEndsThePolledRunOfARemovedCheck(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer silent.Close()
	addr := silent.Addr().(*net.TCPAddr).AddrPort()
	e := New(Options{Kernel: ipvs.NewMemory(), Log: discardLog})
	startEngine(t, e)
	load := func(id, expect string) {
		config := farmWith(func(c *model.Check) {
			c.Probe = checks.TCP{Route: connect.Route{Addr: addr.Addr(), Port: addr.Port()}, Expect: []byte(expect)}
			c.ID, c.Schedule, c.Timeout = id, schedule.Every(10*time.Millisecond), time.Hour
		})
		config.ProbesAtOnce = 1
		mustLoad(t, e, config)
	}
	load("waits for a greeting", "hello")
	conn, err := silent.Accept()
	must(t, err)
	defer conn.Close()

	load("only connects", "")

	awaitThreeMoreRuns(t, e)
}
