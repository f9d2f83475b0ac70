package checklib

import (
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/httpcheck"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

// The table of check.http or check.https describes a request, and the conditions that its response must meet.

// readHTTP reads check.http {...}.
func readHTTP(f *args.Fields, to Route) Probe {
	return newHTTP(f, to, readRequest(f, to))
}

// readHTTPS reads check.https {...}.
func readHTTPS(f *args.Fields, to Route) Probe {
	set := readRequest(f, to)
	set.TLS, set.TLSSettings = true, settings.ReadTLSSettings(f)
	return newHTTP(f, to, set)
}

func newHTTP(f *args.Fields, to Route, set httpcheck.HTTP) Probe {
	if to.ViaService && set.Through.IsValid() {
		f.Mistake("through", `cannot be combined with via = "service"`)
	}
	probe, err := httpcheck.NewHTTP(set)
	return accepted(f, probe, err)
}

// readRequest reads the request, and the conditions for its response.
func readRequest(f *args.Fields, to Route) httpcheck.HTTP {
	rules := readAnswerRules(f)
	return httpcheck.HTTP{
		Route:           to.Route,
		Proxy:           settings.ReadProxyProtocol(f),
		Through:         settings.ReadProxyAddr(f),
		ProxyFor:        f.String("proxy_for", ""),
		ProxyAuth:       settings.RequireUser(f, "proxy_auth", settings.ReadUser(f, "proxy_auth")),
		Version:         httpcheck.HTTPVersion(f.Enum("version", "", "1.0", "1.1", "2")),
		Method:          f.String("method", ""),
		Path:            f.String("path", ""),
		AnyPath:         rules.anyPath,
		Host:            f.String("host", ""),
		Header:          readHeaders(f),
		Auth:            settings.ReadStrictAuth(f),
		RequestBody:     []byte(f.String("request_body", "")),
		Redirects:       f.Int("redirects", rules.redirects, 0, httpcheck.MaxRedirects),
		Reuse:           f.Bool("reuse", false),
		Status:          readStatus(f, "status", rules.status),
		DegradedStatus:  readStatus(f, "degraded_status", ""),
		HeaderWants:     readHeaderWants(f),
		BodyContains:    f.String("body", ""),
		BodyMatch:       readPattern(f, "body_match"),
		JSON:            readJSONWants(f),
		BodyLimit:       f.Int("body_limit", 0, 1, 16<<20),
		KeepsResponse:   hasFunction(f),
		PartialBody:     rules.partialBody,
		DegradedLatency: f.Duration("degraded_latency", 0, time.Millisecond),
		MaxLatency:      f.Duration("max_latency", 0, time.Millisecond),
	}
}

// readHeaders reads headers: a table of strings by name.
func readHeaders(f *args.Fields) http.Header {
	header := http.Header{}
	for name, value := range f.StringMap("headers") {
		header[name] = []string{value}
	}
	return header
}

// readStatus reads a set of status codes: 200, "200-299,301", or a list of
// these. Without the field it reads def; empty is no set.
func readStatus(f *args.Fields, name, def string) httpcheck.StatusSet {
	text := def
	switch v := f.Value(name).(type) {
	case *lua.LNilType:
		if def == "" {
			return httpcheck.StatusSet{}
		}
	case lua.LString:
		text = string(v)
	case lua.LNumber:
		text = v.String()
	case *lua.LTable:
		var items []string
		for i, item := range f.Sub(name).List() {
			if !lua.LVCanConvToString(item) {
				f.Sub(name).Mistake(strconv.Itoa(i+1), `want a status such as 200 or "200-299", got %s`, args.Show(item))
				continue
			}
			items = append(items, item.String())
		}
		text = strings.Join(items, ",")
	}
	set, err := httpcheck.ParseStatusSet(text)
	if err != nil {
		f.Mistake(name, "%v", err)
	}
	return set
}

// readHeaderWants reads response_headers. By name, it has the expected value, true for
// any value, false for a missing header, or { match = PATTERN }.
func readHeaderWants(f *args.Fields) []httpcheck.HeaderWant {
	var wants []httpcheck.HeaderWant
	sub := f.Sub("response_headers")
	for _, name := range namesIn(sub) {
		w := httpcheck.HeaderWant{Name: name}
		switch v := sub.Value(name).(type) {
		case lua.LString, lua.LNumber:
			w.Equal = sub.Text(name)
		case lua.LBool:
			w.Absent = !bool(v)
		case *lua.LTable:
			w.Match = readMatch(sub.Sub(name))
		default:
			sub.Mistake(name, `want a string, true, false or { match = "..." }, got %s`, args.Show(v))
		}
		if w.Equal == "" && sub.Value(name) == lua.LString("") {
			sub.Mistake(name, "is empty: want a string, true, or false for no such header")
		}
		wants = append(wants, w)
	}
	return wants
}

// readMatch reads the one field match.
func readMatch(f *args.Fields) *regexp.Regexp {
	if !f.Has("match") {
		f.Mistake("match", "is missing")
	}
	return readPattern(f, "match")
}

// readJSONWants reads json. By path, it has the expected value or a table of conditions.
func readJSONWants(f *args.Fields) []httpcheck.JSONWant {
	var wants []httpcheck.JSONWant
	sub := f.Sub("json")
	for _, path := range namesIn(sub) {
		w := httpcheck.JSONWant{Path: path}
		switch v := sub.Value(path).(type) {
		case lua.LString:
			w.Equal = string(v)
		case lua.LNumber:
			w.Equal = float64(v)
		case lua.LBool:
			w.Equal = bool(v)
		case *lua.LTable:
			readConditions(sub.Sub(path), &w)
		default:
			sub.Mistake(path, "want a string, a number, true, false or a table such as { max = 100 }, got %s", args.Show(v))
		}
		wants = append(wants, w)
	}
	return wants
}

// readConditions reads { min, max, match, exists }.
func readConditions(f *args.Fields, w *httpcheck.JSONWant) {
	w.Min, w.Max = readBound(f, "min"), readBound(f, "max")
	w.Match = readPattern(f, "match")
	w.Absent = !f.Bool("exists", true)
	if !slices.ContainsFunc([]string{"min", "max", "match", "exists"}, f.Has) {
		f.Mistake("", "want one of min, max, match and exists")
	}
}

// readBound reads a number, which may be left out.
func readBound(f *args.Fields, name string) *float64 {
	switch v := f.Value(name).(type) {
	case *lua.LNilType:
	case lua.LNumber:
		n := float64(v)
		return &n
	default:
		f.Mistake(name, "want a number, got %s", args.Show(v))
	}
	return nil
}

// namesIn returns the names in a table with free names, sorted.
func namesIn(f *args.Fields) []string {
	if f == nil {
		return nil
	}
	var names []string
	f.Each(func(name string) { names = append(names, name) })
	slices.Sort(names)
	return names
}
