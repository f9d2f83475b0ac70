package httpcheck

import (
	"bytes"
	"fmt"
	"net/netip"
	"strconv"
	"sync"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/poller"
)

// A session is one run of a plain check: it sends the request, then parses the header and the body of the response as
// they arrive.
type session struct {
	check         *HTTPCheck
	to            netip.AddrPort
	isRequestSent bool

	// headerSize counts the bytes of the header so far, including interim responses.
	headerSize int
	header     headerParser

	// partial holds an incomplete line of the header until more data arrives.
	partial []byte

	// isInBody is true once the header of the final response is complete.
	isInBody bool
	body     bodyParser

	// deferred evaluates a long body of JSON. It is nil for other bodies.
	deferred func() error

	// If the check keeps its response, headerText is the header of the latest response so far, and response is set at
	// the end of the body.
	headerText []byte
	response   *check.Response
}

var sessionPool = sync.Pool{New: func() any { return new(session) }}

// A requestTemplate is the request of a plain check, prepared once for all servers.
type requestTemplate struct {
	// The address of the server goes between before and after, as the value of the Host header.
	before []byte
	after  []byte

	// hasHost is true if the Host header is the same for all servers. Then before is the whole request.
	hasHost bool
}

// newTemplate returns the template of a plain check.
func (c *HTTPCheck) newTemplate() *requestTemplate {
	req := c.newRequest(netip.AddrPort{})
	if c.settings.Host != "" {
		return &requestTemplate{before: req.text(), hasHost: true}
	}
	const placeholder = "\x00"
	req.authority = placeholder
	before, after, _ := bytes.Cut(req.text(), []byte(placeholder))
	return &requestTemplate{before: before, after: after}
}

// NewSession implements [poller.Pollable]. It returns nil unless the check is plain.
func (c *HTTPCheck) NewSession() poller.Session {
	if c.template == nil {
		return nil
	}
	s := sessionPool.Get().(*session)
	*s = session{check: c, body: bodyParser{kept: s.body.kept}, partial: s.partial[:0], headerText: s.headerText[:0]}
	return s
}

func (s *session) Free() {
	largestBuffer := max(cap(s.body.kept), cap(s.partial), cap(s.headerText))
	if largestBuffer <= poller.MaxKeptBuffer {
		s.check = nil
		s.deferred = nil
		s.response = nil
		sessionPool.Put(s)
	}
}

func (s *session) Route() *connect.Route { return &s.check.settings.Route }

func (s *session) AppendOutput(buf []byte, to netip.AddrPort) []byte {
	s.to = to
	template := s.check.template
	buf = append(buf, template.before...)
	if !template.hasHost {
		buf = s.check.appendHostHeader(buf, to)
	}
	return append(buf, template.after...)
}

func (s *session) Sent() (poller.Action, error) {
	s.isRequestSent = true
	return poller.ReceiveMore, nil
}

func (s *session) Receive(data []byte) (poller.Action, error) {
	if s.isInBody {
		return s.receiveBody(data)
	}
	body, err := s.receiveHeader(data)
	if err != nil || !s.isInBody {
		return poller.ReceiveMore, err
	}
	return s.receiveBody(body)
}

// receiveBody parses data of the body, and evaluates the body as soon as enough of it has arrived.
func (s *session) receiveBody(data []byte) (poller.Action, error) {
	if err := s.body.read(data); err != nil {
		return poller.ReceiveMore, err
	}
	if s.body.isComplete() || s.canStopEarly() {
		return poller.Done, s.judgeBody()
	}
	return poller.ReceiveMore, nil
}

// longJSON is the size from which searching a body takes longer than the rest of a run.
const longJSON = 8 << 10

// judgeBody evaluates the body, or leaves that to [session.Deferred] if it would delay the other runs of the poller.
func (s *session) judgeBody() error {
	c, body, encoding := s.check, s.body.kept, s.header.encoding
	if c.settings.KeepsResponse {
		s.response = s.copyResponse()
	}
	if len(c.settings.JSON) == 0 || len(body) < longJSON {
		return c.judgeBody(body, encoding)
	}
	s.body.kept = nil // The next session must not reuse this memory.
	s.deferred = func() error { return c.judgeBody(body, encoding) }
	return nil
}

// Deferred returns the evaluation that the poller has yet to run, or nil.
func (s *session) Deferred() func() error { return s.deferred }

// Response returns the response of a run that has passed, or nil if the check does not keep it.
func (s *session) Response() *check.Response { return s.response }

func (s *session) canStopEarly() bool {
	return s.check.settings.stopsAtMatch() && s.check.bodyWant.MetBy(s.body.kept)
}

// receiveHeader parses data of the header and returns the data that follows the header.
func (s *session) receiveHeader(data []byte) (body []byte, err error) {
	text := data[:min(len(data), headerLimit-s.headerSize)]
	s.headerSize += len(text)
	carriedOver := len(s.partial)
	if carriedOver > 0 {
		s.partial = append(s.partial, text...)
		text = s.partial
	}

	parsed, err := s.readHeader(text)
	switch {
	case err != nil:
		return nil, err
	case s.isInBody:
		return data[parsed-carriedOver:], s.beginBody()
	case s.headerSize == headerLimit:
		return nil, check.Faultf(check.Protocol, "header: more than %d bytes", headerLimit)
	}
	s.partial = append(s.partial[:0], text[parsed:]...)
	return nil, nil
}

// readHeader reads up to the end of the final response's header and skips interim responses (RFC 9110, 15.2).
func (s *session) readHeader(text []byte) (n int, err error) {
	for {
		size, isComplete, err := s.header.read(text[n:])
		if s.check.settings.KeepsResponse {
			s.headerText = append(s.headerText, text[n:n+size]...)
		}
		n += size
		if err != nil || !isComplete {
			return n, err
		}
		if isFinal(s.header.status) {
			s.isInBody = true
			return n, nil
		}
		s.header = headerParser{}
		s.headerText = s.headerText[:0]
	}
}

// beginBody prepares the parser of the body, unless the status already fails the check.
func (s *session) beginBody() error {
	settings := &s.check.settings
	if !settings.Status.Contains(s.header.status) {
		return s.check.statusFault(s.header.status)
	}
	s.body.begin(&s.header, settings.Method, settings.readLimit(), settings.judgesBody())
	if settings.KeepsResponse {
		s.body.reserve()
	}
	return nil
}

func (s *session) Closed(brokeOff bool) error {
	if s.headerSize == 0 {
		return check.Faultf(check.Protocol, "the server closed without an answer")
	}
	if !s.isInBody {
		return check.Faultf(check.Protocol, "header: the server closed before its end")
	}
	isCutOff := brokeOff || s.body.framing != untilClose
	if isCutOff && !s.check.settings.toleratesEarlyEnd() {
		return check.Faultf(check.Protocol, "body after %d bytes: the server closed before its end", s.body.total)
	}
	return s.judgeBody()
}

func (s *session) Progress(steps []string) []string {
	if s.isRequestSent {
		steps = append(steps, "request sent")
	}
	switch {
	case s.isInBody:
		steps = append(steps, s.PassReason())
		if !s.body.isComplete() {
			steps = append(steps, fmt.Sprintf("%d bytes of the body", s.body.total))
		}
	case s.headerSize > 0:
		steps = append(steps, fmt.Sprintf("%d bytes of the header", s.headerSize))
	}
	return steps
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
