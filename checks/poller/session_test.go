package poller_test

import (
	"bufio"
	"io"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/httpcheck"
	"luavs/internal/testkit/checktest"
)

func TestASessionOverABlockingConnection(t *testing.T) {
	c := checks.TCP{Steps: []checks.Step{{Expect: []byte("a")}, {Send: []byte("?"), Expect: []byte("b")}}}
	for _, tt := range []struct {
		afterGreeting io.Reader
		want          check.Result
	}{
		{strings.NewReader("b"), checktest.Passing("step 2 of 2 done")},
		{iotest.ErrReader(io.EOF), checktest.Fail(check.Body, `step 2: answer: "b" not found`)},
		{iotest.ErrReader(io.ErrUnexpectedEOF), checktest.Fail(check.Protocol, "step 2: answer: the server closed")},
		{iotest.ErrReader(syscall.ECONNRESET), checktest.Fail(check.Refused, "connection reset by peer (step 1 of 2")},
	} {
		got := checktest.Judge(t, c, io.MultiReader(strings.NewReader("a"), tt.afterGreeting))

		checktest.ExpectBut(t, got, tt.want)
	}
}

func TestAResetFailsARunUnlessEnoughHasArrived(t *testing.T) {
	addr := checktest.Serve(t, checktest.Answers(checktest.StatusOK+"\r\n", func(c *net.TCPConn) {
		checktest.AwaitAcknowledged(t, c)
		checktest.Reset(c)
	}))
	for body, want := range map[string]check.Result{
		"":      checktest.Passing("status 200"),
		"ready": checktest.Fail(check.Refused, "connection reset by peer"),
	} {
		c := checktest.Made(t, httpcheck.NewHTTP, httpcheck.HTTP{BodyContains: body})

		got := checktest.Ask(t, c, addr, checktest.Long)

		checktest.ExpectBut(t, got, want)
	}
}

func TestASessionLearnsTheSourceOfItsRoute(t *testing.T) {
	echo := checktest.Serve(t, func(c *net.TCPConn) {
		line, _ := bufio.NewReader(c).ReadString('\n')
		io.WriteString(c, line)
		checktest.Closes(c)
	})
	c := checks.TCP{
		Route:  connect.Route{Source: netip.MustParseAddr("127.0.0.2")},
		Proxy:  connect.ProxyV1,
		Expect: []byte("PROXY TCP4 127.0.0.2 127.0.0.1 "),
	}

	got := checktest.Ask(t, c, echo, checktest.Long)

	checktest.Expect(t, got, checktest.Pass)
}
