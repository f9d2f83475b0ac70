package poller

import (
	"errors"
	"io"
	"net/netip"
	"sync"

	"luavs/checks/check"
	"luavs/checks/connect"
)

// A Session is the protocol side of one run: it produces what to send and judges the
// response. It never blocks: the [Poller], or [RunSession] where there is TLS in
// between, passes it the received data in pieces of any size. Its errors are faults
// that name their cause.
type Session interface {
	// Route returns the route to the server.
	Route() *connect.Route

	// AppendOutput appends what to send next to buf; to is the address of the server.
	// It is called again with the same result until everything is sent.
	AppendOutput(buf []byte, to netip.AddrPort) []byte

	// Sent is called when all output is sent.
	Sent() (Action, error)

	// Receive takes received data, which is valid during the call only.
	Receive(data []byte) (Action, error)

	// Closed is called when the server has closed the connection. With brokeOff it broke the
	// connection off, and data may be missing. Nil is a pass.
	Closed(brokeOff bool) error

	// Progress appends the steps that are done, for the reason of a failure.
	Progress(list []string) []string

	// PassReason returns the reason of a pass, such as "status 200".
	PassReason() string

	// Free releases the memory of the session, which is not used afterwards.
	Free()
}

// A SourceSession is a [Session] whose output may depend on the local address of its connection.
type SourceSession interface {
	Session

	// NeedsSource reports whether it does. Finding the address costs a system call.
	NeedsSource() bool

	// SetSource is called by a [Poller] before anything is sent.
	SetSource(from netip.AddrPort)
}

// wrongResponse returns what a session says of a response that it does not accept, although more data could
// complete it; "" if there is none.
func wrongResponse(s Session) string {
	if expecting, ok := s.(interface{ WrongResponse() string }); ok {
		return expecting.WrongResponse()
	}
	return ""
}

// An Action is what the caller of a [Session] does next.
type Action uint8

// The actions.
const (
	ReceiveMore Action = iota
	SendMore
	Done // the run has passed, if there is no error
)

// A Pollable check is one that a [Poller] may run.
type Pollable interface {
	check.Check

	// NewSession starts a run. It returns nil if the check needs more than a bare
	// connection.
	NewSession() Session
}

// MaxKeptBuffer is the largest buffer, in bytes, that a session leaves to a later one.
const MaxKeptBuffer = 16 << 10

// receiveSize is how many bytes are read at once.
const receiveSize = 64 << 10

var receiveBuffers = sync.Pool{New: func() any { return new([receiveSize]byte) }}

// RunSession runs a session to its end over a connection that may block.
func RunSession(r *check.Run, conn io.ReadWriter, d Session, to netip.AddrPort) error {
	defer func() { r.Steps, r.WrongResponse = d.Progress(r.Steps), wrongResponse(d) }()
	buf := receiveBuffers.Get().(*[receiveSize]byte)
	defer receiveBuffers.Put(buf)
	for next := SendMore; ; {
		var err error
		switch next {
		case Done:
			return nil
		case SendMore:
			next, err = sendNext(conn, d, to)
		case ReceiveMore:
			next, err = readNext(conn, d, buf[:])
		}
		if err != nil {
			return err
		}
	}
}

func sendNext(conn io.Writer, d Session, to netip.AddrPort) (Action, error) {
	if text := d.AppendOutput(nil, to); len(text) > 0 {
		if _, err := conn.Write(text); err != nil {
			return Done, check.ProtocolFault("send", err)
		}
	}
	return d.Sent()
}

func readNext(conn io.Reader, d Session, buf []byte) (Action, error) {
	n, err := conn.Read(buf)
	if n > 0 {
		return d.Receive(buf[:n])
	}
	switch {
	case check.IsEOF(err):
		return Done, d.Closed(!errors.Is(err, io.EOF))
	case err != nil:
		return Done, check.ProtocolFault("answer", err)
	}
	return ReceiveMore, nil
}

// ConnectedStep is the step that comes before those of any session.
const ConnectedStep = "connected"

// connectOnly is the session of a check that needs a connection and nothing else.
type connectOnly struct{ route connect.Route }

var connectOnlys = sync.Pool{New: func() any { return new(connectOnly) }}

// NewConnectOnly starts a session that passes once the connection is open.
func NewConnectOnly(r connect.Route) *connectOnly {
	d := connectOnlys.Get().(*connectOnly)
	d.route = r
	return d
}

func (d *connectOnly) Route() *connect.Route { return &d.route }

func (d *connectOnly) AppendOutput(buf []byte, _ netip.AddrPort) []byte { return buf }

func (d *connectOnly) Sent() (Action, error) { return Done, nil }

func (d *connectOnly) Receive([]byte) (Action, error) { return Done, nil }

func (d *connectOnly) Closed(bool) error { return nil }

func (d *connectOnly) Progress(list []string) []string { return list }

func (d *connectOnly) PassReason() string { return ConnectedStep }

func (d *connectOnly) Free() { connectOnlys.Put(d) }
