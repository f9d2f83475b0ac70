package httpcheck

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"syscall"
	"time"

	"luavs/checks/check"
)

// judge judges the status, the headers and the body of a response, in this order. Whole
// means that the body was read to its end.
func (c *HTTPCheck) judge(r *check.Run, response *http.Response) (whole bool, err error) {
	if err := c.judgeHeader(r, response); err != nil {
		return false, err
	}
	body, err := c.readBody(io.LimitReader(response.Body, int64(c.set.BodyLimit)))
	if endedEarly(err) && c.set.toleratesEarlyEnd() {
		return false, c.judgeBody(body)
	}
	if err != nil {
		r.AddStep("%d bytes of the body", len(body))
		return false, check.ProtocolFault(fmt.Sprintf("body after %d bytes", len(body)), err)
	}
	return len(body) < c.set.BodyLimit && !c.set.stopsAtMatch(), c.judgeBody(body)
}

// readBody reads as much of a body as the check needs.
func (c *HTTPCheck) readBody(from io.Reader) (body []byte, err error) {
	if !c.set.stopsAtMatch() {
		return io.ReadAll(from)
	}
	for err == nil && !c.want.MetBy(body) {
		var n int
		body = slices.Grow(body, bodyPiece)
		n, err = from.Read(body[len(body):cap(body)])
		body = body[:len(body)+n]
	}
	if errors.Is(err, io.EOF) {
		return body, nil
	}
	return body, err
}

// bodyPiece is the least room for one read of a body, in bytes.
const bodyPiece = 4 << 10

// stopsAtMatch reports whether a run ends as soon as the response meets the conditions, as in HAProxy. JSON
// and a connection that is used again need the whole body.
func (set *HTTP) stopsAtMatch() bool { return set.PartialBody && len(set.JSON) == 0 && !set.Reuse }

// judgeHeader judges the status and the headers.
func (c *HTTPCheck) judgeHeader(r *check.Run, response *http.Response) error {
	if err := c.judgeStatus(r, response.StatusCode); err != nil {
		return err
	}
	if err := c.judgeFields(response.Header); err != nil {
		return err
	}
	r.AddStep("status %d", response.StatusCode)
	return nil
}

func (c *HTTPCheck) judgeStatus(r *check.Run, status int) error {
	switch {
	case c.set.DegradedStatus.Contains(status):
		r.Degrade(check.Status, "status %d", status)
	case !c.set.Status.Contains(status):
		return c.statusFault(status)
	}
	return nil
}

func (c *HTTPCheck) judgeFields(header http.Header) error {
	for _, w := range c.set.HeaderWants {
		if text := w.mismatch(header); text != "" {
			return check.Faultf(check.Header, "header: %s", text)
		}
	}
	return nil
}

// JudgeReply judges the parts of a simulated response that it has.
func (c *HTTPCheck) JudgeReply(r *check.Run, a check.Reply) error {
	err := c.tls.JudgeReply(r, a)
	if err == nil && a.Status != 0 {
		r.AddStep("status %d", a.Status)
		err = c.judgeStatus(r, a.Status)
	}
	if err == nil && a.Header != nil {
		err = c.judgeFields(a.Header)
	}
	if err == nil && a.Body != nil {
		err = c.judgeBody([]byte(*a.Body)[:min(len(*a.Body), c.set.BodyLimit)])
	}
	if err == nil {
		err = c.judgeLatency(r, a.After)
	}
	return err
}

// statusFault returns the error for a status that is not accepted.
func (c *HTTPCheck) statusFault(status int) error {
	return check.Faultf(check.Status, "status %d, want %v", status, c.set.Status)
}

// judgesBody reports whether the result depends on the body.
func (set *HTTP) judgesBody() bool {
	return set.BodyContains != "" || set.BodyMatch != nil || len(set.JSON) > 0
}

// toleratesEarlyEnd reports whether the body may end early: scripts on servers often give a
// Content-Length that is wrong, and their users see the page.
func (set *HTTP) toleratesEarlyEnd() bool { return set.PartialBody || !set.judgesBody() }

// endedEarly reports whether the server closed the connection or the stream before the end of the body.
func endedEarly(err error) bool {
	return check.IsEOF(err) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, errStreamReset)
}

// judgeBody judges the bytes of the body that were read.
func (c *HTTPCheck) judgeBody(body []byte) error {
	if !c.want.MetBy(body) {
		return check.Faultf(check.Body, "body: %s", c.want.Missing(body, c.set.BodyLimit))
	}
	if len(c.set.JSON) == 0 {
		return nil
	}
	if len(body) >= c.set.BodyLimit {
		return check.Faultf(check.Body, "json: the body has more than %d bytes, see body_limit", c.set.BodyLimit-1)
	}
	return judgeJSON(c.set.JSON, body)
}

// judgeLatency judges the duration of the run, from the start of its connection to the
// end of the response.
func (c *HTTPCheck) judgeLatency(r *check.Run, took time.Duration) error {
	const text = "took %v, want at most %v"
	shown := took.Round(time.Millisecond)
	switch limit, soft := c.set.MaxLatency, c.set.DegradedLatency; {
	case limit > 0 && took > limit:
		return check.Faultf(check.Timeout, text, shown, limit)
	case soft > 0 && took > soft:
		r.Degrade(check.Timeout, text, shown, soft)
	}
	return nil
}
