package httpcheck

import (
	"bytes"
	"fmt"
	"net/http"
	"net/netip"
	"strconv"
	"sync"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/poller"
)

// A session is one run of a plain check: it sends the request, then parses the header
// and the body of the response as they arrive.
type session struct {
	check       *HTTPCheck
	requestSent bool
	size        int // bytes of the header so far, interim responses included
	header      headerParser
	inBody      bool
	body        bodyParser
	partial     []byte // an incomplete line of the header
}

var sessions = sync.Pool{New: func() any { return new(session) }}

// A requestTemplate is the request of a plain check without the value of its Host
// header, which may depend on the server.
type requestTemplate struct {
	before  []byte // the request up to the value of the Host header
	hasHost bool   // before includes that value
	after   []byte // the request from there
}

// newTemplate returns the template of a plain check.
func (c *HTTPCheck) newTemplate() *requestTemplate {
	q := c.newRequest(netip.AddrPort{})
	if c.set.Host != "" {
		return &requestTemplate{before: q.text(), hasHost: true}
	}
	const place = "\x00"
	q.authority = place
	before, after, _ := bytes.Cut(q.text(), []byte(place))
	return &requestTemplate{before: before, after: after}
}

// NewSession implements [poller.Pollable]. It returns nil unless the check is plain.
func (c *HTTPCheck) NewSession() poller.Session {
	if c.template == nil {
		return nil
	}
	s := sessions.Get().(*session)
	*s = session{check: c, body: bodyParser{kept: s.body.kept}, partial: s.partial[:0]}
	return s
}

func (s *session) Free() {
	if cap(s.body.kept) <= poller.MaxKeptBuffer && cap(s.partial) <= poller.MaxKeptBuffer {
		s.check = nil
		sessions.Put(s)
	}
}

func (s *session) Route() *connect.Route { return &s.check.set.Route }

func (s *session) AppendOutput(buf []byte, to netip.AddrPort) []byte {
	t := s.check.template
	buf = append(buf, t.before...)
	if !t.hasHost {
		buf = s.check.appendHostHeader(buf, to)
	}
	return append(buf, t.after...)
}

func (s *session) Sent() (poller.Action, error) {
	s.requestSent = true
	return poller.ReceiveMore, nil
}

func (s *session) Receive(data []byte) (next poller.Action, err error) {
	if !s.inBody {
		if data, err = s.receiveHeader(data); err != nil || !s.inBody {
			return poller.ReceiveMore, err
		}
	}
	if err := s.body.read(data); err != nil {
		return poller.ReceiveMore, err
	}
	isEnough := s.body.complete() || s.check.set.stopsAtMatch() && s.check.want.MetBy(s.body.kept)
	if !isEnough {
		return poller.ReceiveMore, nil
	}
	return poller.Done, s.check.judgeBody(s.body.kept)
}

// receiveHeader parses data of the header and returns the data that follows the header.
func (s *session) receiveHeader(data []byte) (body []byte, err error) {
	room := min(len(data), headerLimit-s.size)
	text, over := data[:room], data[room:]
	s.size += room
	if len(s.partial) > 0 {
		s.partial = append(s.partial, text...)
		text = s.partial
	}
	n, err := s.readHeader(text)
	switch {
	case err != nil:
		return nil, err
	case s.inBody:
		// Data beyond the header limit belongs to the body too.
		return data[len(data)-len(over)-(len(text)-n):], s.judgeStatus()
	case s.size == headerLimit:
		return nil, check.Faultf(check.Protocol, "header: more than %d bytes", headerLimit)
	}
	s.partial = append(s.partial[:0], text[n:]...)
	return nil, nil
}

// readHeader reads up to the end of the final response's header and skips interim
// responses (RFC 9110, 15.2).
func (s *session) readHeader(text []byte) (n int, err error) {
	for {
		size, whole, err := s.header.read(text[n:])
		n += size
		if err != nil || !whole {
			return n, err
		}
		if s.header.status >= 200 || s.header.status == http.StatusSwitchingProtocols {
			s.inBody = true
			return n, nil
		}
		s.header = headerParser{}
	}
}

// judgeStatus judges the status and prepares the parser of the body.
func (s *session) judgeStatus() error {
	set := &s.check.set
	if !set.Status.Contains(s.header.status) {
		return s.check.statusFault(s.header.status)
	}
	s.body.begin(&s.header, set.Method, set.BodyLimit, !s.check.want.IsEmpty())
	return nil
}

func (s *session) Closed(brokeOff bool) error {
	switch {
	case !s.inBody && s.size == 0:
		return check.Faultf(check.Protocol, "the server closed without an answer")
	case !s.inBody:
		return check.Faultf(check.Protocol, "header: the server closed before its end")
	case s.check.set.toleratesEarlyEnd():
	case brokeOff || s.body.framing != untilClose:
		return check.Faultf(check.Protocol, "body after %d bytes: the server closed before its end", s.body.total)
	}
	return s.check.judgeBody(s.body.kept)
}

func (s *session) Progress(list []string) []string {
	if s.requestSent {
		list = append(list, "request sent")
	}
	switch {
	case s.inBody:
		list = append(list, s.PassReason())
		if !s.body.complete() {
			list = append(list, fmt.Sprintf("%d bytes of the body", s.body.total))
		}
	case s.size > 0:
		list = append(list, fmt.Sprintf("%d bytes of the header", s.size))
	}
	return list
}

// PassReason returns the status, such as "status 200".
func (s *session) PassReason() string { return statusTexts[s.header.status] }

// statusTexts holds the reason for each status, so that a run allocates none.
var statusTexts = makeStatusTexts()

func makeStatusTexts() *[maxStatus + 1]string {
	var texts [maxStatus + 1]string
	for code := minStatus; code <= maxStatus; code++ {
		texts[code] = "status " + strconv.Itoa(code)
	}
	return &texts
}
