package stdlib

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"
	"layeh.com/gopher-luar"

	"luavs/checks/check"
	"luavs/checks/httpcheck"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// The module http returns a response as an object, which builds its table of headers and decodes its body only on demand.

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

// CheckedResponse returns the response to a built-in HTTP check as the object that http.get returns.
func CheckedResponse(L *lua.LState, response *check.Response, took time.Duration) lua.LValue {
	return viewOfResult(L, HTTPResult{
		Status: response.Status,
		Body:   response.Body,
		OK:     isSuccess(response.Status),
		URL:    response.URL,
		Took:   took.Seconds(),

		maxBody: largestMaxBody,
		checked: response,
	})
}

// HeaderOf returns the header of a response. As a method, it would be visible in Lua.
func HeaderOf(r HTTPResult) http.Header {
	if r.checked != nil {
		return r.checked.Header()
	}
	return r.header
}

// viewOfResult returns the Lua object for a response.
func viewOfResult(L *lua.LState, r HTTPResult) lua.LValue {
	view := object.View(L, httpResultName, r).(*lua.LUserData)
	view.Metatable = lateHeadersMetatable(L, view.Metatable.(*lua.LTable))
	return view
}

// lateHeadersMetatable returns a copy of the metatable of an [HTTPResult] that fills in the headers on demand. All
// responses of a VM share it.
func lateHeadersMetatable(L *lua.LState, ordinary *lua.LTable) lua.LValue {
	const registryKey = "luavs.http result"
	if meta := L.GetTypeMetatable(registryKey); meta != lua.LNil {
		return meta
	}
	meta := L.NewTypeMetatable(registryKey)
	ordinary.ForEach(meta.RawSet)
	index := ordinary.RawGetString("__index").(*lua.LFunction)
	meta.RawSetString("__index", L.NewFunction(func(L *lua.LState) int {
		if L.Get(2) == lua.LString("headers") {
			fillHeaders(L, L.CheckUserData(1))
		}
		return index.GFunction(L)
	}))
	return meta
}

func fillHeaders(L *lua.LState, view *lua.LUserData) {
	result := view.Value.(HTTPResult)
	if result.Headers == nil {
		result.Headers = headerTable(L, HeaderOf(result))
		view.Value = result
	}
}

// headerTable returns a table of header fields by name in lower case. It joins the values
// of a repeated field with commas (RFC 9110, 5.3).
func headerTable(L *lua.LState, header map[string][]string) *lua.LTable {
	t := L.CreateTable(0, len(header))
	for name, values := range header {
		t.RawSetString(strings.ToLower(name), lua.LString(strings.Join(values, ", ")))
	}
	t.Metatable = headerMetatable(L)
	return t
}

// headerMetatable returns the metatable that makes a lookup ignore case. All headers of a VM share it.
func headerMetatable(L *lua.LState) lua.LValue {
	const registryKey = "luavs.headers"
	if meta := L.GetTypeMetatable(registryKey); meta != lua.LNil {
		return meta
	}
	meta := L.NewTypeMetatable(registryKey)
	meta.RawSetString("__index", L.NewFunction(func(L *lua.LState) int {
		L.Push(L.CheckTable(1).RawGetString(strings.ToLower(lua.LVAsString(L.Get(2)))))
		return 1
	}))
	return meta
}

// longBody is the size from which decoding a body could use up the time budget of a task. It must not be lowered,
// because policies rely on no other task running while a shorter body is decoded.
const longBody = 64 << 10

// JSON returns the body decoded, or nil and a reason. With a path, as in the field json of check.http, it returns only
// the value there, and its failures have the cause "body".
func (r HTTPResult) JSON(L *luar.LState) int {
	path, hasPath := misuse.OnlyString(L.LState, "json")
	if hasPath {
		return r.returnValueAt(L.LState, path)
	}
	return r.returnDocument(L.LState)
}

func (r HTTPResult) returnDocument(L *lua.LState) int {
	codec := codecOf(L)
	v, err := r.decodeBody(L, func(maxItems int) (lua.LValue, error) { return codec.parse(L, r.Body, maxItems) })
	if err != nil {
		return host.ReturnError(L, r.unreadable(err))
	}
	L.Push(v)
	return 1
}

func (r HTTPResult) returnValueAt(L *lua.LState, pathText string) int {
	path, err := httpcheck.ParseJSONPath(pathText)
	if err != nil {
		// The parser's error would quote the argument, which may be the whole body.
		L.RaiseError(`json: want a path such as "db.status" or 'checks["db.main"].ok', or no argument for the whole page`)
	}
	codec := codecOf(L)
	v, err := r.decodeBody(L, func(maxItems int) (lua.LValue, error) { return codec.parseAt(L, r.Body, path, maxItems) })
	switch {
	case errors.Is(err, errNoValue):
		return returnBodyFailure(L, fmt.Errorf("%s has no %s", r.describe(), pathText))
	case err != nil:
		return returnBodyFailure(L, r.unreadable(err))
	}
	L.Push(v)
	return 1
}

// decodeBody calls parse with the limit of values, which grows with max_body. Other tasks run meanwhile if the body is
// long, or if the request has allowed it. Otherwise the VM lock is held, because a statement such as
// total = total + #res:json().items would lose updates.
func (r HTTPResult) decodeBody(L *lua.LState, parse func(maxItems int) (lua.LValue, error)) (v lua.LValue, err error) {
	if len(r.Body) < longBody && !r.parallelJSON {
		vm.Work(L, len(r.Body))
		return parse(maxJSONItems)
	}
	const bytesPerItem = maxJSON / maxJSONItems
	vm.Compute(L, func() { v, err = parse(max(maxJSONItems, r.maxBody/bytesPerItem)) })
	vm.Work(L, len(r.Body))
	return v, err
}

// returnBodyFailure returns nil, a reason and the cause "body" to Lua. [host.ReturnError] would also count a failed
// call, and so take a function that looks for many optional values for one that retries without end.
func returnBodyFailure(L *lua.LState, err error) int {
	L.Push(lua.LNil)
	L.Push(lua.LString(err.Error()))
	L.Push(lua.LString(check.Body))
	return 3
}

func (r HTTPResult) unreadable(err error) error {
	return fmt.Errorf("cannot read %s as JSON: %w%s", r.describe(), err, r.compressionNote())
}

// describe names the response in a reason. It has only the host, because the path and the query may hold a token.
func (r HTTPResult) describe() string {
	return fmt.Sprintf("the response of %s (status %d)", hostOfURL(r.URL), r.Status)
}
