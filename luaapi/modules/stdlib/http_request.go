package stdlib

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/go-resty/resty/v2"
	lua "github.com/yuin/gopher-lua"

	"luavs/checks/httpcheck"
	"luavs/checks/tlsclient"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/settings"
)

// Defaults and limits of http.
const (
	defaultMaxBody = 1 << 20
	largestMaxBody = 16 << 20
)

// An httpRequest is a request with the settings that a script gave.
type httpRequest struct {
	method, url  string
	headers      map[string]string
	query        url.Values
	body         []byte
	contentType  string // of the body; the script's own header has priority
	auth         httpcheck.Auth
	timeout      time.Duration
	maxBody      int
	parallelJSON bool
	client       *resty.Client
	lookup       lookupWatch

	// gotClosedConn is true if the latest connection that the request got was closed before anything was sent on it.
	gotClosedConn bool
}

var defaultTLS = tlsclient.NewClient(tlsclient.TLSSettings{})

// plainRequest returns what [readRequest] would for an empty table. Reading two dozen absent options is a noticeable
// part of a health check.
func plainRequest(L *lua.LState, method, address string, clients *httpClients) *httpRequest {
	client := clients.current(transport{alwaysConnects: mustConnect(L)}, defaultTLS)
	return &httpRequest{method: method, url: address, timeout: defaultTimeout(L), maxBody: defaultMaxBody, client: client}
}

// readRequest reads a request from its table, and raises a Lua error if that is invalid.
func readRequest(h *host.Host, f *args.Fields, method, address string, clients *httpClients) *httpRequest {
	r := requestOf(h, f, method, address, clients)
	f.Raise()
	return r
}

// requestOf reads a request from its table, and leaves the mistakes there.
func requestOf(h *host.Host, f *args.Fields, method, address string, clients *httpClients) *httpRequest {
	client, err := clients.client(readTransport(h, f, settings.ReadTrustFields(f)), &h.TLS)
	settings.NoteSettings(f, err)
	r := requestWithoutClient(f, method, address)
	r.client = client
	return r
}

// requestWithoutClient is [requestOf] for all fields that do not say how to connect.
func requestWithoutClient(f *args.Fields, method, address string) *httpRequest {
	r := &httpRequest{
		method:  method,
		url:     address,
		headers: f.StringMap("headers"),
		query:   readValues(f, "query"),
		timeout: readTimeout(f),
		maxBody: f.Int("max_body", defaultMaxBody, 1, largestMaxBody),

		parallelJSON: f.Bool("parallel_json", false),
	}
	if err := checkURL(address); err != nil {
		f.Mistake("", "url: %v", err)
	}
	if !httpToken.MatchString(method) {
		f.Mistake("method", "want a method such as \"GET\", got %q", method)
	}
	checkHeaders(f, r.headers)
	r.readBody(f)
	r.auth = settings.ReadStrictAuth(f)
	return r
}

func checkURL(address string) error {
	if len(address) > maxHeader {
		return fmt.Errorf("is longer than %d bytes", maxHeader)
	}
	if strings.HasPrefix(address, "unix:") {
		return errors.New(`write a Unix socket as an option, as in "http://localhost/status", { socket = "/run/app.sock" }`)
	}
	return settings.CheckURL(address, "http://10.0.0.1:8080/status", "http", "https")
}

// Names and values of header fields (RFC 9110, 5.5 and 5.6.2).
var (
	httpToken = regexp.MustCompile("^[!#$%&'*+.^_`|~0-9A-Za-z-]+$")
	httpValue = regexp.MustCompile(`^[^\x00-\x08\x0a-\x1f\x7f]*$`)
)

func checkHeaders(f *args.Fields, headers map[string]string) {
	size := 0
	for name, value := range headers {
		size += len(name) + len(value)
	}
	if size > maxHeader {
		f.Mistake("headers", "are longer than %d bytes", maxHeader)
		return
	}
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		if shown, _, _ := strings.Cut(name, ":"); !httpToken.MatchString(name) {
			f.Mistake("headers", "%q: a name is letters, digits and - only", shown)
		} else if !httpValue.MatchString(headers[name]) {
			f.Mistake("headers", "%s: the value has a control character", name)
		}
	}
}

// readBody reads body, json or form: at most one of them.
func (r *httpRequest) readBody(f *args.Fields) {
	given := 0
	for _, name := range []string{"body", "json", "form"} {
		if f.Has(name) {
			given++
		}
	}
	if given > 1 {
		f.Mistake("body", "want one of body, json and form, not several")
	}
	r.body = []byte(f.String("body", ""))
	if isDocument(r.body) {
		r.contentType = "application/json" // resty takes it for plain text
	}
	if f.Has("json") {
		text, err := EncodeJSON(f.State(), f.Value("json"))
		if err != nil {
			f.Mistake("json", "%v", err)
		}
		r.body, r.contentType = []byte(text), "application/json"
	}
	if f.Has("form") {
		r.body, r.contentType = []byte(readValues(f, "form").Encode()), "application/x-www-form-urlencoded"
	}
}

// isDocument reports whether text is a JSON object or array.
func isDocument(text []byte) bool {
	text = bytes.TrimSpace(text)
	opensDocument := bytes.HasPrefix(text, []byte("{")) || bytes.HasPrefix(text, []byte("["))
	return opensDocument && json.Valid(text)
}
