package stdlib

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// An HTTPResult is a response as Lua code sees it. It builds the table of headers and decodes JSON only on demand,
// because most checks need neither.
type HTTPResult struct {
	Status  int
	Body    string
	Headers *lua.LTable // by name in lower case; a lookup ignores case; nil until Lua code reads it
	OK      bool        // the status is 200 to 299
	URL     string      // the URL that responded, after redirects
	Took    float64     // seconds

	maxBody      int
	parallelJSON bool
	becameGet    bool

	// checked takes the place of header if a built-in check has made the request, which parses the header on demand.
	header  http.Header
	checked *check.Response
}

// httpResultName stands for an [HTTPResult] in messages.
const httpResultName = "http result"

// compressionNote returns what to append to the reason why the body cannot be read, or "".
func (r HTTPResult) compressionNote() string {
	return check.CompressionNote(HeaderOf(r).Get("Content-Encoding"))
}

// BecameGet reports whether a redirect has turned the request into a GET, which has no body. As a method, it
// would be visible in Lua.
func BecameGet(r HTTPResult) bool { return r.becameGet }

// newHTTP returns the module http.
func newHTTP(h *host.Host, L *lua.LState, c *httpClients) *lua.LTable {
	t := L.SetFuncs(L.CreateTable(0, 8), map[string]lua.LGFunction{
		"stream": newHTTPStream(h, c),
		"slot":   newHTTPSlot(h),
		"request": func(L *lua.LState) int {
			const what = "http.request"
			h.RequireActive(L, what)
			request, ok := L.Get(1).(*lua.LTable)
			if !ok {
				L.RaiseError(`%s: argument 1: want a table such as { method = "GET", url = "http://..." }, got %s`, what, args.ShowType(L.Get(1)))
			}
			return exchange(h, L, misuse.ReadWithOptions(L, what, request, 2, func(f *args.Fields) *httpRequest {
				method := strings.ToUpper(f.String("method", "GET"))
				return requestOf(h, f, method, f.String("url", ""), c)
			}))
		},
	})
	for _, name := range []string{"get", "head", "post", "put", "patch", "delete"} {
		what, method := "http."+name, strings.ToUpper(name)
		t.RawSetString(name, L.NewFunction(func(L *lua.LState) int {
			h.RequireActive(L, what)
			url := object.ArgText(L, 1, what)
			if L.Get(2) == lua.LNil && checkURL(url) == nil {
				return exchange(h, L, plainRequest(L, method, url, c))
			}
			return exchange(h, L, readRequest(h, args.Optional(L, 2, what), method, url, c))
		}))
	}
	return t
}

// failRequest returns the error of a request to Lua. In a built-in check, it ends the check as try would, so that a fault
// of the director does not count against the server.
func failRequest(L *lua.LState, err error) int {
	results := host.ReturnError(L, err)
	failure, hasCause := errors.AsType[*host.Failure](err)
	if hasCause && host.IsOfBuiltInCheck(vm.Context(L)) {
		L.Error(&lua.LUserData{Value: failure, Metatable: lua.LNil}, 0)
	}
	return results
}

// exchange sends a request and returns the response to Lua. Unless the request only reads, it is an action.
func exchange(h *host.Host, L *lua.LState, r *httpRequest) int {
	onlyReads := r.method == "GET" || r.method == "HEAD"
	if onlyReads {
		return pushResponse(h, L, r)
	}
	send := misuse.ActionWithResult(func(L *lua.LState) int { return pushResponse(h, L, r) }, mayHaveWorked, failureOfResult)
	return send(L)
}

func pushResponse(h *host.Host, L *lua.LState, r *httpRequest) int {
	awaitOwnWrites(L)
	var answer httpResponse
	var err error
	var took time.Duration
	vm.Wait(L, func(ctx context.Context) {
		work.NoteTimeout(ctx, r.timeout)
		start := time.Now()
		err = h.Limits.Sockets.Use(func() (err error) { answer, err = r.do(ctx); return err })
		took = time.Since(start)
	})
	if err != nil {
		return failRequest(L, err)
	}
	result := viewOfResult(L, HTTPResult{
		Status: answer.status,
		Body:   string(answer.body),
		OK:     isSuccess(answer.status),
		URL:    answer.url,
		Took:   took.Seconds(),

		maxBody:      r.maxBody,
		parallelJSON: r.parallelJSON,

		header:    answer.header,
		becameGet: answer.becameGet,
	})
	host.WatchContent(L, result, answer.url, "body", "json", "headers")
	L.Push(result)
	return 1
}

func isSuccess(status int) bool { return status >= 200 && status < 300 }
