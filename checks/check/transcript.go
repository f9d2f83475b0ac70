package check

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"luavs/internal/secret"
)

// This file shows what a health check sends and receives, for luavs try --verbose. The format is that of curl -v: a
// line begins with > for what is sent, < for what is received, and * for a remark.
//
// Whatever a check sends may be a secret, so only its structure is shown; see package secret. Everything is escaped, so
// a server cannot control the terminal.
//
// Recording a transcript never changes the result of a check.

// maxShown is how many bytes are shown of one response.
const maxShown = 2 << 10

// A Transcript is safe for concurrent use. Its methods do nothing on nil, which is what the daemon has.
type Transcript struct {
	mu       sync.Mutex
	out      io.Writer
	received int // bytes, since something was last sent
}

type key struct{}

// WithTranscript returns a context in which checks write their transcript to out.
func WithTranscript(ctx context.Context, out io.Writer) context.Context {
	return context.WithValue(ctx, key{}, &Transcript{out: out})
}

// TranscriptOf returns the transcript of a context, or nil.
func TranscriptOf(ctx context.Context) *Transcript {
	t, _ := ctx.Value(key{}).(*Transcript)
	return t
}

// Connecting shows the address that the following data is exchanged with.
func (t *Transcript) Connecting(to netip.AddrPort) {
	if t != nil {
		t.ConnectingTo(to.String())
	}
}

// ConnectingTo is [Transcript.Connecting] for an address that may have a host name.
func (t *Transcript) ConnectingTo(address string) {
	if t != nil {
		t.begin("*", "connecting to "+address)
	}
}

// Secured shows the result of a TLS handshake.
func (t *Transcript) Secured(conn *tls.Conn) {
	if t == nil {
		return
	}
	state := conn.ConnectionState()
	text := tls.VersionName(state.Version)
	if len(state.PeerCertificates) > 0 {
		leaf := state.PeerCertificates[0]
		text += fmt.Sprintf(", certificate %q for %v, valid until %s", leaf.Subject, leaf.DNSNames, leaf.NotAfter.Format(time.DateOnly))
	}
	t.begin("*", text)
}

// command matches the keyword that begins a request in text protocols, as in "EHLO host" or "PING".
var command = regexp.MustCompile(`^[A-Z]{3,8}[ \r\n]`)

// redactionNote keeps a reader from taking the mark for what the server got.
const redactionNote = " (redacted here, in case it is a secret)"

// Sent shows data that was sent. Only a leading command is not redacted.
func (t *Transcript) Sent(data []byte) {
	if t == nil || len(data) == 0 {
		return
	}
	shown := string(command.Find(data))
	rest := string(data[len(shown):])
	shown = strings.TrimSpace(shown)
	if strings.TrimSpace(rest) != "" {
		shown = strings.TrimSpace(shown + " " + secret.Mark(rest) + redactionNote)
	}
	t.begin(">", shown)
}

// Received shows data that was received, up to a limit for each response.
func (t *Transcript) Received(data []byte) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	room := maxShown - t.received
	t.received += len(data)
	if room < 0 {
		return
	}
	for line := range strings.Lines(string(data[:min(len(data), room)])) {
		t.print("<", strings.TrimSuffix(strings.TrimSuffix(line, "\n"), "\r"))
	}
	if len(data) > room {
		t.print("*", fmt.Sprintf("only the first %d bytes are shown", maxShown))
	}
}

// begin prints lines, after which a new response begins.
func (t *Transcript) begin(prefix string, lines ...string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.received = 0
	for _, line := range lines {
		t.print(prefix, line)
	}
}

// unescapeQuotes undoes the only escape that makes text harder to read and is not needed.
var unescapeQuotes = strings.NewReplacer(`\\`, `\\`, `\"`, `"`).Replace

func (t *Transcript) print(prefix, line string) {
	quoted := strconv.Quote(line)
	fmt.Fprintln(t.out, strings.TrimSpace(prefix+" "+unescapeQuotes(quoted[1:len(quoted)-1])))
}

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
