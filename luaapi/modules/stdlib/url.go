package stdlib

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// newURL returns the module url (RFC 3986).
func newURL(L *lua.LState) *lua.LTable {
	return L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{
		"parse": func(L *lua.LState) int {
			text := object.ArgText(L, 1, "url.parse")
			u, err := url.Parse(text)
			if err != nil {
				return host.ReturnError(L, urlReason(text, err))
			}
			return pushURL(L, u)
		},
		"build": urlBuild,
		"escape": func(L *lua.LState) int {
			L.Push(lua.LString(strings.ReplaceAll(url.QueryEscape(argWord(L, 1, "url.escape")), "+", "%20")))
			return 1
		},
		"unescape": func(L *lua.LState) int {
			text, err := url.PathUnescape(object.ArgText(L, 1, "url.unescape"))
			if err != nil {
				return host.ReturnError(L, err)
			}
			L.Push(lua.LString(text))
			return 1
		},
	})
}

// urlReason returns an error without the URL, which the caller knows. If the text may have a password, it has no
// details either, because those quote the invalid part.
func urlReason(text string, err error) error {
	if strings.Contains(text, "@") {
		return errors.New("not a URL; special characters in a user or a password need url.escape")
	}
	if e, ok := err.(*url.Error); ok {
		return fmt.Errorf("not a URL: %w", e.Err)
	}
	return err
}

// pushURL returns the parts of a URL to Lua as a table. Missing parts are nil.
func pushURL(L *lua.LState, u *url.URL) int {
	// ParseQuery refuses a semicolon, although a query may contain one.
	query, err := url.ParseQuery(strings.ReplaceAll(u.RawQuery, ";", "%3B"))
	if err != nil {
		return host.ReturnError(L, fmt.Errorf("the query: %w", err))
	}
	t := L.NewTable()
	password, _ := u.User.Password()
	for name, text := range map[string]string{
		"scheme": u.Scheme, "user": u.User.Username(), "password": password,
		"host": u.Hostname(), "path": u.Path, "fragment": u.Fragment, "opaque": u.Opaque,
	} {
		if text != "" {
			t.RawSetString(name, lua.LString(text))
		}
	}
	if port, err := strconv.Atoi(u.Port()); err == nil {
		t.RawSetString("port", lua.LNumber(port))
	}
	t.RawSetString("query", queryTable(L, query))
	L.Push(t)
	return 1
}

// queryTable returns a query as a table: by name, a string, or a list if the name occurs
// several times.
func queryTable(L *lua.LState, query url.Values) *lua.LTable {
	t := L.NewTable()
	for name, values := range query {
		if len(values) == 1 {
			t.RawSetString(name, lua.LString(values[0]))
		} else {
			t.RawSetString(name, object.TextList(L, values))
		}
	}
	return t
}

// urlBuild implements url.build { scheme =, host =, path =, query =, ... }.
func urlBuild(L *lua.LState) int {
	const what = "url.build"
	if _, ok := L.Get(1).(*lua.LTable); !ok {
		L.RaiseError(`%s: argument 1: want a table such as { scheme = "http", host = "10.0.0.1", path = "/" }, got %s`, what, args.ShowType(L.Get(1)))
	}
	f := args.Optional(L, 1, what)
	u := url.URL{
		Scheme: f.String("scheme", ""), Path: f.String("path", ""), Fragment: f.String("fragment", ""), Opaque: f.String("opaque", ""),
		Host:     readHostPort(f),
		RawQuery: readValues(f, "query").Encode(),
	}
	user := f.String("user", "")
	if f.Has("password") {
		u.User = url.UserPassword(user, f.String("password", ""))
	} else if user != "" {
		u.User = url.User(user)
	}
	if u.Host != "" && u.Path != "" && !strings.HasPrefix(u.Path, "/") {
		f.Mistake("path", "want a path that begins with a slash when there is a host, got %q", u.Path)
	}
	f.Raise()
	text := u.String()
	if len(text) > vm.MaxString {
		L.RaiseError("%s: the result is longer than %d bytes", what, vm.MaxString)
	}
	L.Push(lua.LString(text))
	return 1
}

// readHostPort reads a host and its port, and puts IPv6 addresses into brackets.
func readHostPort(f *args.Fields) string {
	host, port := f.String("host", ""), f.Int("port", 0, 1, 65535)
	switch {
	case host == "" && port > 0:
		f.Mistake("port", "needs host")
	case strings.ContainsAny(host, "/?#@[] "):
		f.Mistake("host", "want a name or an address, got %q", host)
	case port > 0:
		return net.JoinHostPort(host, strconv.Itoa(port))
	case strings.Contains(host, ":"):
		return "[" + host + "]"
	}
	return host
}

// readValues reads a query or a form: by name, a string, a number or a list of these. All together
// have at most vm.MaxString bytes.
func readValues(f *args.Fields, name string) url.Values {
	values := url.Values{}
	sub := f.Sub(name)
	if sub == nil {
		return values
	}
	size := 0
	sub.Each(func(name string) {
		if sub.Value(name).Type() == lua.LTTable {
			values[name] = sub.Sub(name).TextItems()
		} else {
			values.Set(name, sub.Text(name))
		}
		for _, text := range values[name] {
			size += len(name) + len(text)
		}
	})
	if size > vm.MaxString {
		f.Mistake(name, "is longer than %d bytes", vm.MaxString)
		return nil
	}
	return values
}
