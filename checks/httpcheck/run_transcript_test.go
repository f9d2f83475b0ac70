package httpcheck

import (
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
)

func TestATranscriptShowsTheBodyOfAFailedResponse(t *testing.T) {
	addr := checktest.Serve(t, checktest.Answers("HTTP/1.1 503 Busy\r\n\r\ndisk full\n", checktest.Closes))
	var output strings.Builder
	ctx := check.WithTranscript(t.Context(), &output)

	got := check.Within(checktest.Long, newHTTP(t, HTTP{})).Check(ctx, check.Target{Addr: addr})

	expect(t, "cause", got.Cause, check.Status)
	expectMatch(t, "transcript", output.String(), "disk full")
}
