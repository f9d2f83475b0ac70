package check

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"

	"luavs/internal/secret"
)

// publicRequestHeaders describe a request, and never authorize it. The values of all others are redacted.
var publicRequestHeaders = []string{
	"Accept", "Accept-Encoding", "Accept-Language", "Cache-Control", "Connection", "Content-Length", "Content-Type", "User-Agent",
}

// Request shows an HTTP request. The path includes the query.
func (t *Transcript) Request(method, host, path string, header http.Header, bodySize int64) {
	if t == nil {
		return
	}
	lines := []string{method + " " + secret.Path(path), "Host: " + host}
	lines = append(lines, headerLines(header, redactRequestHeader)...)
	if bodySize > 0 {
		lines = append(lines, fmt.Sprintf("(a body of %d bytes, not shown)", bodySize))
	}
	t.begin(">", lines...)
}

// Response shows the header of an HTTP response, and makes its body appear as it is read.
func (t *Transcript) Response(r *http.Response) {
	if t == nil {
		return
	}
	lines := []string{fmt.Sprintf("%s %d %s", r.Proto, r.StatusCode, http.StatusText(r.StatusCode))}
	lines = append(lines, headerLines(r.Header, redactResponseHeader)...)
	t.begin("<", append(lines, "")...)
	r.Body = shownBody{r.Body, t}
}

// redactRequestHeader returns the value of a header as it is shown.
func redactRequestHeader(name, value string) string {
	if slices.Contains(publicRequestHeaders, name) {
		return value
	}
	return secret.Mark(value)
}

// redactResponseHeader hides new credentials, and those of the request that a redirect repeats.
func redactResponseHeader(name, value string) string {
	switch name {
	case "Set-Cookie":
		return secret.Mark(value)
	case "Location":
		return secret.Location(value)
	}
	return value
}

func headerLines(header http.Header, redact func(name, value string) string) (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(header)) {
		for _, value := range header[name] {
			lines = append(lines, name+": "+redact(http.CanonicalHeaderKey(name), value))
		}
	}
	return lines
}

// A shownBody passes what is read to a transcript.
type shownBody struct {
	io.ReadCloser
	to *Transcript
}

func (b shownBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.to.Received(p[:n])
	return n, err
}
