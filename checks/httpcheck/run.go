package httpcheck

import (
	"io"
	"net/http"
	"time"

	"luavs/checks/check"
)

// run sends the request, follows redirects and evaluates the final response.
func (c *HTTPCheck) run(r *check.Run, t check.Target) error {
	began := time.Now()
	req, err := c.firstRequest(t)
	if err != nil {
		return err
	}
	for redirectsLeft := c.settings.Redirects; req != nil; redirectsLeft-- {
		req, err = c.runOne(r, t, req, redirectsLeft)
		if err != nil {
			return err
		}
	}
	return c.judgeLatency(r, time.Since(began))
}

// runOne sends one request. If the response is a redirect to follow it returns the next request, otherwise it evaluates
// the response.
func (c *HTTPCheck) runOne(r *check.Run, t check.Target, req *request, redirectsLeft int) (*request, error) {
	conn, response, err := c.send(r, t, req)
	if err != nil {
		return nil, err
	}
	next, err := c.nextRequest(req, response, redirectsLeft)
	if next != nil || err != nil {
		conn.close()
		return next, err
	}
	err = c.finish(r, conn, response)
	c.setURL(r.Response, c.settings.Route.Address(t), req.path)
	return nil, err
}

// finish evaluates the final response, and then closes its connection or keeps it for the next run.
func (c *HTTPCheck) finish(r *check.Run, conn *connection, response *http.Response) error {
	isBodyComplete, err := c.judge(r, response)
	if err != nil {
		c.showBody(r, conn, response)
		conn.close()
		return err
	}
	isKept := false
	if isBodyComplete && conn.canBeReused(response) {
		isKept = c.idle.put(conn)
	}
	if !isKept {
		conn.close()
	}
	return nil
}

// send sends a request and returns the header of the response. It uses an idle connection if there is one. The server
// may close that at any time; then send repeats the request on a new connection.
func (c *HTTPCheck) send(r *check.Run, t check.Target, req *request) (*connection, *http.Response, error) {
	conn := c.idle.take(r, keyOf(c.settings.Route, t), c.isOutdated)
	if conn != nil {
		response, err := exchange(r, conn, req)
		if err == nil || !conn.wasClosedByServer(err) {
			return conn, response, err
		}
		r.Steps = nil
	}
	conn, err := c.connect(r, t)
	if err != nil {
		return nil, nil, err
	}
	response, err := exchange(r, conn, req)
	return conn, response, err
}

// exchange sends a request, and closes the connection if there is no response.
func exchange(r *check.Run, conn *connection, req *request) (*http.Response, error) {
	record := check.TranscriptOf(r.Context)
	record.Request(req.method, req.authority, req.path, req.header, int64(len(req.body)))
	response, err := conn.http.exchange(r, req)
	if err != nil {
		conn.close()
		return nil, err
	}
	record.Response(response)
	return response, nil
}

// bodyPatience is how long a transcript waits for the body of a response that has already failed the check.
const bodyPatience = 200 * time.Millisecond

// showBody reads the body of a failed response, which often explains the failure, so that it appears in the transcript,
// if the run has one. It ends before the run does, because a timeout would replace the reason.
func (c *HTTPCheck) showBody(r *check.Run, conn *connection, response *http.Response) {
	if check.TranscriptOf(r.Context) == nil {
		return
	}
	patience := bodyPatience
	if deadline, ok := r.Context.Deadline(); ok {
		patience = min(patience, time.Until(deadline)/2)
	}
	conn.tcp.SetReadDeadline(time.Now().Add(patience))
	// An error does not matter, because the transcript has everything that arrived before it.
	io.CopyN(io.Discard, response.Body, int64(c.settings.BodyLimit))
}
