package poller_test

import (
	"crypto/sha256"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/poller"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// A slowReader is a check and its scripted session. It reads more slowly than a server sends, and is done after the
// given number of bytes, or never if that is 0.
type slowReader struct {
	checks.TCP
	poller.Session
	wanted   int64
	received atomic.Int64
}

func newSlowReader(wanted int64) *slowReader {
	return &slowReader{Session: poller.NewConnectOnly(connect.Route{}), wanted: wanted}
}

func (s *slowReader) NewSession() poller.Session   { return s }
func (s *slowReader) Route() *connect.Route        { return &s.TCP.Route }
func (s *slowReader) Sent() (poller.Action, error) { return poller.ReceiveMore, nil }
func (s *slowReader) Free()                        {}

func (s *slowReader) Receive(data []byte) (poller.Action, error) {
	const rounds = 100
	for range rounds {
		sha256.Sum256(data)
	}
	total := s.received.Add(int64(len(data)))
	if s.wanted > 0 && total >= s.wanted {
		return poller.Done, nil
	}
	return poller.ReceiveMore, nil
}

func (s *slowReader) Result(err error, _ time.Duration, _ bool) check.Result {
	if err != nil {
		return checktest.Fail(check.Timeout, err.Error())
	}
	return checktest.Passing("")
}

// manyTurns is more bytes than a run reads in one turn.
const manyTurns = 2 << 20

// serveWithoutEnd writes large blocks, so that every read fills the buffer. A shorter read would end the turn by itself.
func serveWithoutEnd(t *testing.T) netip.AddrPort {
	return checktest.Serve(t, checktest.Endless(string(make([]byte, manyTurns))))
}

func TestAServerThatSendsWithoutEndHoldsUpNoOtherRun(t *testing.T) {
	a, stop := checktest.Running(t, poller.NewPoller())
	defer stop()
	reader := newSlowReader(0)
	a.Ask(question(reader, serveWithoutEnd(t), 0))
	a.Flush()
	servertest.Await(t, func() error {
		return servertest.Want(reader.received.Load() > manyTurns, "only %d bytes are read", reader.received.Load())
	})

	askTimes(a, 1, question(checks.TCP{}, checktest.Serve(t, checktest.Hold), checktest.Long))
	a.Flush()

	<-a.Ready()
	answers := a.Answers(nil)
	if len(answers) != 1 || answers[0].Result.Outcome != check.Pass {
		t.Errorf("got %+v, want only the pass of the other run", answers)
	}
}

func TestAServerThatSendsWithoutEndTimesOut(t *testing.T) {
	result := checktest.Ask(t, newSlowReader(0), serveWithoutEnd(t), checktest.Short)

	checktest.Expect(t, result, checktest.Fail(check.Timeout, "no answer in time"))
}

// The epoll reports new data only once, so a run that has used up its turn could wait for data that is there already.
func TestARunReadsOnAfterItsTurn(t *testing.T) {
	addr := checktest.Serve(t, checktest.Greets(string(make([]byte, manyTurns)), checktest.Hold))

	result := checktest.Ask(t, newSlowReader(manyTurns), addr, 0)

	checktest.Expect(t, result, checktest.Passing(""))
}
