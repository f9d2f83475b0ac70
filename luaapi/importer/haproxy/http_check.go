package haproxy

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"luavs/luaapi/importer/emit"
)

// The request and the expectations of an HTTP check become the fields of check.http.

// A request is what an HTTP check sends.
type request struct {
	method, path, version, host, body string
	headers                           map[string]string
}

// httpCheck returns the fields of check.http for the rules of one connection.
func (b *backend) httpCheck(rules []*line, first bool, via route) (f emit.Fields) {
	r := b.request(rules, first)
	emit.NotePatroni(&b.remarks, b.method.at, b.method.name, r.path, via.port)
	var expects []*line
	hasSent := false
	for _, l := range rules {
		switch l.arg(0) {
		case "send":
			if hasSent {
				b.cannot(l, "send for the same connection")
			}
			hasSent = true
		case "expect":
			expects = append(expects, l)
		default:
			b.cannot(l, l.arg(0))
		}
	}
	if via.http2 {
		r.version = "2"
	}
	f.Text("method", cmp.Or(r.method, "OPTIONS"))
	f.Text("path", cmp.Or(r.path, "/"))
	f.Text("version", cmp.Or(strings.TrimPrefix(r.version, "HTTP/"), "1.0"))
	f.Text("host", r.host)
	var headers emit.Fields
	for _, name := range slices.Sorted(maps.Keys(r.headers)) {
		headers.Code("["+emit.Quote(name)+"]", emit.Quote(r.headers[name]))
	}
	if len(headers) > 0 {
		f.Code("headers", headers)
	}
	f.Text("request_body", r.body)
	return append(f, b.httpExpectations(expects)...)
}

// request returns what the rules of one connection send. The arguments of option httpchk apply to the first
// connection, unless its send rule is in another section. Where both lines set something, the later one wins.
func (b *backend) request(rules []*line, first bool) request {
	r := request{headers: map[string]string{}}
	send := &line{}
	applies, wins := true, false
	if i := slices.IndexFunc(rules, func(l *line) bool { return l.arg(0) == "send" }); i >= 0 {
		send = rules[i]
		applies, wins = b.sharesSection(b.method, send)
	}
	if first && applies && !wins {
		r.readOption(b.method)
	}
	b.readSend(&r, send)
	if first && wins {
		r.readOption(b.method)
	}
	return r
}

// readOption reads option httpchk [[METHOD] PATH [VERSION [HOST]]]. Older files hide headers and a body
// behind the version.
func (r *request) readOption(l *line) {
	if len(l.args) == 1 {
		r.path = l.arg(0)
		return
	}
	head, body, _ := strings.Cut(l.arg(2), "\r\n\r\n")
	lines := strings.Split(head, "\r\n")
	r.method, r.path, r.version = cmp.Or(l.arg(0), r.method), cmp.Or(l.arg(1), r.path), cmp.Or(lines[0], r.version)
	r.host, r.body = cmp.Or(l.arg(3), r.host), cmp.Or(body, r.body)
	for _, header := range lines[1:] {
		if name, value, ok := strings.Cut(header, ":"); ok {
			r.addHeader(name, strings.TrimSpace(value))
		}
	}
}

func (r *request) addHeader(name, value string) {
	switch strings.ToLower(name) {
	case "host":
		r.host = value
	case "content-length", "transfer-encoding": // both programs set their own
	case "connection":
		if !strings.EqualFold(value, "close") { // the check sends that by itself
			r.headers[name] = value
		}
	default:
		r.headers[name] = value
	}
}

func (b *backend) readSend(r *request, l *line) {
	parts := map[string]*string{"meth": &r.method, "uri": &r.path, "ver": &r.version, "body": &r.body, "comment": new(string)}
	for i := 1; i < len(l.args); i += 2 {
		switch word := l.args[i]; {
		case parts[word] != nil:
			*parts[word] = l.arg(i + 1)
		case word == "hdr" && !strings.Contains(l.arg(i+2), "%["):
			r.addHeader(l.arg(i+1), strings.ReplaceAll(l.arg(i+2), "%%", "%"))
			i++
		default:
			b.cannot(l, "send "+word)
			return
		}
	}
}

// httpExpectations returns the fields for expect rules. With any of them, HAProxy no longer wants a status
// below 400.
func (b *backend) httpExpectations(rules []*line) (f emit.Fields) {
	var headers emit.Fields
	rejected, set := map[int]bool{}, map[string]bool{}
	for _, l := range rules {
		match, patterns := b.expectation(l)
		switch plain, negated := strings.CutPrefix(match, "! "); {
		case plain == "status" || plain == "rstatus":
			matches := b.statusMatcher(l, plain, patterns[0])
			for code := minStatus; code <= maxStatus; code++ {
				rejected[code] = rejected[code] || matches(code) == negated
			}
		case match == "string" && !set[match]:
			f.Text("body", patterns[0])
		case match == "rstring" && !set[match]:
			f.Text("body_match", b.responsePattern(l, patterns[0]))
		case plain == "hdr" && len(patterns) == 2 && patterns[0] == "name":
			headers.Code("["+emit.Quote(patterns[1])+"]", !negated)
		case match == "hdr" && len(patterns) == 4 && patterns[0] == "name" && patterns[2] == "value":
			headers.Text("["+emit.Quote(patterns[1])+"]", patterns[3])
		default:
			b.cannot(l, "expect "+match)
		}
		set[match] = true
	}
	if len(headers) > 0 {
		f.Code("response_headers", headers)
	}
	if b.disablesOn404() {
		f, rejected[404] = append(f, "degraded_status = 404", "degraded_weight = 0"), true
	}
	if len(rules) > 0 {
		f.Code("status", b.acceptedStatus(rules[0], rejected))
	}
	if set["string"] || set["rstring"] {
		f.Number("body_limit", b.bufferSize)
	}
	return f
}

// The default of tune.bufsize, and the largest body_limit.
const defaultBufferSize, maxBodyLimit = 16 << 10, 16 << 20

// bufferSize returns how many bytes of a response HAProxy searches.
func bufferSize(global *section) int {
	size := defaultBufferSize
	for _, l := range global.own("tune.bufsize") {
		text := strings.ToLower(l.arg(0))
		digits := strings.TrimRight(text, "km")
		unit := map[string]int{"": 1, "k": 1 << 10, "m": 1 << 20}[text[len(digits):]]
		if n, err := strconv.Atoi(digits); err == nil && n > 0 && unit > 0 {
			size = min(n, maxBodyLimit/unit) * unit
		}
	}
	return size
}

func (b *backend) disablesOn404() bool {
	return slices.ContainsFunc(b.rules, func(l *line) bool { return l.arg(0) == "disable-on-404" })
}

// The codes of final answers.
const minStatus, maxStatus = 200, 599

// statusMatcher returns whether a code matches a list such as 200,300-310, or for rstatus an expression.
func (b *backend) statusMatcher(l *line, match, pattern string) func(code int) bool {
	if match == "rstatus" {
		re, err := regexp.Compile(b.remarks.Expression(l.at, pattern))
		return func(code int) bool { return err != nil || re.MatchString(strconv.Itoa(code)) }
	}
	listed := map[int]bool{}
	for part := range strings.SplitSeq(pattern, ",") {
		from, to, _ := strings.Cut(part, "-")
		first, err1 := strconv.Atoi(from)
		last, err2 := strconv.Atoi(cmp.Or(to, from))
		if err1 != nil || err2 != nil {
			b.remarks.Note(l.at, emit.Impossible, "http-check expect status: expected codes such as 200,300-310, got %q", part)
		}
		for code := first; code <= min(last, maxStatus); code++ {
			listed[code] = true
		}
	}
	return func(code int) bool { return listed[code] }
}

// acceptedStatus returns the value of the field status.
func (b *backend) acceptedStatus(l *line, rejected map[int]bool) string {
	var ranges emit.Fields
	for code := minStatus; code <= maxStatus; code++ {
		first := code
		for code <= maxStatus && !rejected[code] {
			code++
		}
		if code == first+1 {
			ranges = append(ranges, strconv.Itoa(first))
		} else if code > first {
			ranges = append(ranges, fmt.Sprintf(`"%d-%d"`, first, code-1))
		}
	}
	if len(ranges) == 0 {
		b.remarks.Note(l.at, emit.Impossible, "http-check expect: no status from %d to %d passes: write the field status", minStatus, maxStatus)
	}
	return ranges.OneOrList()
}

// responsePattern returns the expression for expect rstring. HAProxy fails an empty body or response even if that matches.
func (b *backend) responsePattern(l *line, pattern string) string {
	const anyCharacter = "(?s)."
	expression := b.remarks.Expression(l.at, pattern)
	switch {
	case !matchesAll(expression, ""):
	case matchesAnyText(expression):
		return anyCharacter
	default:
		b.remarks.Note(l.at, emit.Impossible,
			"expect rstring %s: matches an empty response, which HAProxy fails; make it require a character, as with + for *", pattern)
	}
	return expression
}

// matchesAnyText reports whether an expression matches the empty string at the start of every text, or at its end.
func matchesAnyText(expression string) bool {
	// Anchors and word boundaries tell only these kinds of character apart.
	kinds := []string{"a", " ", "\n"}
	return matchesAll(`^(?:`+expression+`)(?s:.)`, kinds...) || matchesAll(`(?s:.)(?:`+expression+`)$`, kinds...)
}

// matchesAll reports whether an expression is valid, and matches each of the texts.
func matchesAll(expression string, texts ...string) bool {
	re, err := regexp.Compile(expression)
	return err == nil && !slices.ContainsFunc(texts, func(text string) bool { return !re.MatchString(text) })
}
