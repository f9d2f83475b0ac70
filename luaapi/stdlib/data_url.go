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

	"luavs/checks/textfile"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
)

// nextPage matches a Link header that points to a further page (RFC 8288).
var nextPage = regexp.MustCompile(`(?i);\s*rel\s*=\s*("[^"]*)?\bnext\b`)

// DecodeJSON returns what json.decode returns for a text.
func DecodeJSON(L *lua.LState, text json.RawMessage) (lua.LValue, error) {
	return codecOf(L).decode(L, string(text))
}

// ReadDownload reads the options of http.get, raises all errors of their table, and returns a function that gets the
// complete document at a URL. That function follows renewed certificates, and is not safe for concurrent use.
func ReadDownload(h *host.Host, f *args.Fields, url string) func(context.Context) ([]byte, error) {
	clients := newHTTPClients(h.World)
	r := readRequest(h, f, http.MethodGet, url, clients)
	return func(ctx context.Context) ([]byte, error) {
		client, err := clients.client(r.transport, &h.TLS)
		if err != nil {
			return nil, err
		}
		r.client = client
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
