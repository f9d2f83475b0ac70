package stdlib

import (
	"errors"
	"fmt"

	lua "github.com/yuin/gopher-lua"
	"layeh.com/gopher-luar"

	"luavs/checks/check"
	"luavs/checks/httpcheck"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/lua/vm"
)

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
