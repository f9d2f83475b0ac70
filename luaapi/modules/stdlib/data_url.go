package stdlib

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/files/textfile"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/settings"
)

// nextPage matches a Link header that points to a further page (RFC 8288).
var nextPage = regexp.MustCompile(`(?i);\s*rel\s*=\s*("[^"]*)?\bnext\b`)

// DecodeJSON returns what json.decode returns for a text.
func DecodeJSON(L *lua.LState, text json.RawMessage) (lua.LValue, error) {
	return codecOf(L).decode(L, string(text))
}

// ReadDownload reads the options of http.get, raises all errors of their table, and returns a function that gets the
// complete document at a URL. The function must not be called concurrently.
//
// A download is a declaration, like a source: it follows its TLS files, and a director can start without them.
func ReadDownload(h *host.Host, f *args.Fields, url string) func(context.Context) ([]byte, error) {
	t := readTransport(h, f, settings.ReadTrust(f))
	secure, err := h.TLS.Client(t.tls)
	settings.NoteSettings(f, err)
	r := requestWithoutClient(f, http.MethodGet, url)
	f.Raise()

	clients := newHTTPClients(h.Mocks)
	return func(ctx context.Context) ([]byte, error) {
		r.client = clients.current(t, secure)
		answer, err := r.do(ctx)
		switch {
		case err != nil:
			return nil, err
		case answer.status != http.StatusOK:
			return nil, fmt.Errorf("the response has status %d", answer.status)
		case slices.ContainsFunc(answer.header["Link"], nextPage.MatchString):
			return nil, errors.New("the response is one of several pages; read them all in a watch function")
		}
		return textfile.Decode(answer.body), nil
	}
}
