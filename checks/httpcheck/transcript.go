package httpcheck

import (
	"io"
	"net/http"
	"time"

	"luavs/checks/check"
)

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
