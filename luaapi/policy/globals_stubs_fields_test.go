package policy_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"luavs/internal/testkit/policytest"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/policy"
)

// Most Lua functions of LuaVS take a table of named fields, and the stubs describe those tables to editors. The test
// in this file calls each such function, records which fields the Go code looks for, and compares them with the stubs.

// A fieldRecorder collects the names of the fields that the program accepts in each table that it reads.
type fieldRecorder struct {
	mu sync.Mutex

	// fieldsByTable has sorted names. A key is a function followed by the path to a table within its argument, such
	// as "virtual_server hold_down".
	fieldsByTable map[string][]string
}

// acceptedFields is installed before any test starts, because the hook args.Observe is not synchronized.
var acceptedFields = &fieldRecorder{fieldsByTable: map[string][]string{}}

func init() {
	args.Observe = acceptedFields.record
}

func (r *fieldRecorder) record(function string, path, fields []string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	table := strings.Join(slices.Concat([]string{function}, path), " ")
	merged := slices.Concat(r.fieldsByTable[table], fields)
	slices.Sort(merged)
	r.fieldsByTable[table] = slices.Compact(merged)
}

// take returns and forgets what was recorded so far.
func (r *fieldRecorder) take() map[string][]string {
	r.mu.Lock()
	defer r.mu.Unlock()

	recorded := r.fieldsByTable
	r.fieldsByTable = map[string][]string{}
	return recorded
}

// nestedDeclarations passes the tables that are nested in other tables. The program reads them although the
// declarations are invalid.
const nestedDeclarations = `
local f = function() end
virtual_server "10.0.0.1:80" {
  hold_down = { "1s" }, max_change = { "1%" }, observe = {}, tunnel = {}, drain = {}, on = {}, policy = { decide = f },
  real_server "192.168.0.1:80" { hold_down = { "1s" }, drain = {}, tunnel = {} },
}
check.http { auth = {}, proxy_auth = {}, fall = {}, json = { a = {} }, response_headers = { a = {} } }
check.grpc { auth = {} }
check.tcp { steps = { {} } }
source.http { auth = {} }
vrrp "web" { on = {} }
announce "10.0.0.1" {}
alert "farm" {}
`

// declaringGlobals lists the functions and modules that can be called with an empty table while a policy loads.
var declaringGlobals = []string{
	"check", "source", "policy", "limits", "probes", "isolation", "remedy", "roll", "window", "notify", "share",
}

// runTimeCalls calls the functions that are refused while a policy loads. The unknown field makes each of them fail
// after it has read its table, and before it does anything.
const runTimeCalls = `
local bad = { no_such_field = 1 }
pcall(http.get, "http://127.0.0.1:1", { no_such_field = 1, auth = {} })
pcall(http.request, bad)
pcall(http.stream, "http://127.0.0.1:1", bad)
pcall(tcp.connect, "127.0.0.1:1", bad)
pcall(udp.connect, "127.0.0.1:1", bad)
pcall(tls.connect, "127.0.0.1:1", bad)
pcall(tls.inspect, "127.0.0.1:1", bad)
pcall(dns.lookup, "localhost", bad)
pcall(icmp.ping, "127.0.0.1", bad)
pcall(exec.run, { "true", no_such_field = 1 })
pcall(exec.shell, "true", bad)
pcall(store.set, "a", 1, bad)
pcall(base64.encode, "", bad)
pcall(ipvs.service, bad)
pcall(ipvs.dest, bad)
pcall(ipvs.connections, bad)
`

// recordAcceptedFields passes a table to each function, and returns what fieldRecorder has recorded of those calls.
func recordAcceptedFields(t *testing.T, stubs *stubTypes) map[string][]string {
	t.Helper()
	// This discards what earlier tests have left.
	acceptedFields.take()

	source := nestedDeclarations
	for function := range stubs.lastParameters {
		takesOneTable := slices.Contains(declaringGlobals, globalOf(function)) && function != "check.define"
		if takesOneTable {
			source += function + " {}\n"
		}
	}
	// The policy is invalid, but only the tables that are read matter here.
	policytest.LoadError(t, source, policy.Options{})

	options := policy.Options{Log: policytest.DiscardLog, Kernel: ipvs.NewMemory()}
	err := policy.Exec(t.Context(), "calls.lua", []byte(runTimeCalls), options)
	if err != nil {
		t.Fatal(err)
	}

	policytest.WithActivePolicy(t, membershipPolicy, func(l *policytest.Live) {
		l.RunLua(`pcall(web.add, web, "192.168.0.9:80", { no_such_field = 1 })`)
	})
	return acceptedFields.take()
}

func TestTablesHaveTheFieldsOfTheirStubs(t *testing.T) {
	stubs := parseStubTypes(stubText(t))

	accepted := recordAcceptedFields(t, stubs)

	// check.ttl looks for fields that do not apply to it, in order to explain why they do not.
	delete(accepted, "check.ttl")
	for _, table := range slices.Sorted(maps.Keys(accepted)) {
		tableType := stubs.typeOfTable(table)
		hasNoStub := tableType == ""
		hasArbitraryKeys := strings.HasPrefix(tableType, "table<")
		if hasNoStub || hasArbitraryKeys {
			continue
		}

		stubbed := slices.Sorted(maps.Keys(stubs.fieldsOf(tableType)))
		if diff := cmp.Diff(accepted[table], stubbed); diff != "" {
			t.Errorf("fields of %s, which has the type %s (-program +stubs):\n%s", table, tableType, diff)
		}
	}

	// An editor marks every field that a closed class lacks as an error, so no such class may go untested.
	for class := range stubs.isClosed {
		if !stubs.wasExpanded[class] {
			t.Errorf("this test passes no table of the type %s, want at least one", class)
		}
	}
}

// stubTypes holds the types that the stubs declare. A type is kept as its text, such as "string|{ port?: integer }".
type stubTypes struct {
	// lastParameters has the type of each function's last parameter, by the function's name.
	lastParameters map[string]string

	// classFields has the types of each class's own fields, by the names of the class and the field.
	classFields map[string]map[string]string

	// parents has the classes from which each class inherits fields.
	parents map[string][]string

	// isClosed has the classes that declare any other field to be an error, by a field named "[string]".
	isClosed map[string]bool

	// wasExpanded has the types whose fields fieldsOf has returned.
	wasExpanded map[string]bool
}

// These expressions match the lines of a stub that declare types.
var (
	stubClassLine    = regexp.MustCompile(`^---@class (\S+?)(?:: (.*))?\n`)
	stubFieldLine    = regexp.MustCompile(`^---@field (\S+?)\?? (.*)\n`)
	stubParamLine    = regexp.MustCompile(`^---@param \S+ (.*)\n`)
	stubFunctionLine = regexp.MustCompile(`^function ([\w.]+)\(`)
)

func parseStubTypes(text string) *stubTypes {
	s := &stubTypes{
		lastParameters: map[string]string{},
		classFields:    map[string]map[string]string{},
		parents:        map[string][]string{},
		isClosed:       map[string]bool{},
		wasExpanded:    map[string]bool{},
	}

	var class, lastParameter string
	for line := range strings.Lines(text) {
		if match := stubClassLine.FindStringSubmatch(line); match != nil {
			class = match[1]
			s.classFields[class] = map[string]string{}
			s.parents[class] = strings.Split(match[2], ", ")
		}
		if match := stubFieldLine.FindStringSubmatch(line); match != nil {
			field := match[1]
			s.classFields[class][field] = leadingType(match[2])
			if field == "[string]" {
				s.isClosed[class] = true
			}
		}
		if match := stubParamLine.FindStringSubmatch(line); match != nil {
			lastParameter = leadingType(match[1])
		}
		if match := stubFunctionLine.FindStringSubmatch(line); match != nil {
			s.lastParameters[match[1]] = lastParameter
			lastParameter = ""
		}
	}

	// The lines above do not reveal these tables: add is a method, and the others get their table in a second call.
	maps.Copy(s.lastParameters, map[string]string{
		"add":            "luavs.AddedFields",
		"announce":       "luavs.AnnounceFields",
		"real_server":    "luavs.ServerFields",
		"virtual_server": "luavs.ServiceFields",
		"vrrp":           "luavs.VRRPFields",
		"alert":          "luavs.AlertFields",
	})
	return s
}

// typeOfTable returns the type of a table, given as a key of fieldRecorder. It returns "" if the stubs have none.
func (s *stubTypes) typeOfTable(table string) string {
	path := strings.Fields(table)
	tableType := s.lastParameters[path[0]]
	for _, key := range path[1:] {
		tableType = s.typeOfEntry(tableType, key)
	}
	return tableType
}

// typeOfEntry returns the type of a table's field, or of its items if the key is a number.
func (s *stubTypes) typeOfEntry(tableType, key string) string {
	_, err := strconv.Atoi(key)
	isIndex := err == nil
	if !isIndex {
		return s.fieldsOf(tableType)[key]
	}

	for _, alternative := range splitOutsideBrackets(tableType, '|') {
		if itemType, ok := strings.CutSuffix(alternative, "[]"); ok {
			return itemType
		}
	}
	// The table is not a list in the stubs. This made-up type has no fields, so the test reports a difference.
	return fmt.Sprintf("%s: item %s", tableType, key)
}

// fieldsOf returns the types of the named fields that a table may have, by name. The table's type is a class, a
// literal such as "{ port?: integer }", or a union of those.
func (s *stubTypes) fieldsOf(tableType string) map[string]string {
	fields := map[string]string{}
	for _, alternative := range splitOutsideBrackets(tableType, '|') {
		s.wasExpanded[alternative] = true
		if strings.HasPrefix(alternative, "{") {
			maps.Copy(fields, fieldsOfLiteral(alternative))
			continue
		}
		for _, parent := range s.parents[alternative] {
			maps.Copy(fields, s.fieldsOf(parent))
		}
		maps.Copy(fields, s.classFields[alternative])
	}

	maps.DeleteFunc(fields, func(name, fieldType string) bool {
		isUnnamed := strings.HasPrefix(name, "[")
		isForbidden := fieldType == "luavs.unknown_field"
		return isUnnamed || isForbidden
	})
	return fields
}

// fieldsOfLiteral returns the types of the fields in a type such as "{ host: string, port?: integer }", by name.
func fieldsOfLiteral(literal string) map[string]string {
	list := strings.TrimSuffix(strings.TrimPrefix(literal, "{"), "}")
	fields := map[string]string{}
	for _, field := range splitOutsideBrackets(list, ',') {
		if name, fieldType, ok := strings.Cut(field, ":"); ok {
			fields[strings.TrimSuffix(name, "?")] = strings.TrimSpace(fieldType)
		}
	}
	return fields
}

// These are the brackets that can occur in a type.
const (
	openingBrackets = "({[<"
	closingBrackets = ")}]>"
)

// leadingType returns the type at the beginning of an annotation's text, without the description that may follow. The
// type ends at the first space outside quotes and brackets, except in the results of a function: "fun(): a, b".
func leadingType(text string) string {
	depth := 0
	isQuoted := false
	for i, r := range text {
		switch {
		case r == '"':
			isQuoted = !isQuoted
		case isQuoted:
			// Brackets and spaces in a string have no meaning.
		case strings.ContainsRune(openingBrackets, r):
			depth++
		case strings.ContainsRune(closingBrackets, r):
			depth--
		case r == ' ' && depth == 0:
			resultFollows := strings.HasSuffix(text[:i], ":") || strings.HasSuffix(text[:i], ",")
			if !resultFollows {
				return text[:i]
			}
		}
	}
	return text
}

// splitOutsideBrackets splits a type at each separator that is not within brackets, and trims the parts.
func splitOutsideBrackets(text string, separator rune) []string {
	var parts []string
	depth := 0
	start := 0
	for i, r := range text {
		switch {
		case strings.ContainsRune(openingBrackets, r):
			depth++
		case strings.ContainsRune(closingBrackets, r):
			depth--
		case r == separator && depth == 0:
			parts = append(parts, strings.TrimSpace(text[start:i]))
			start = i + 1
		}
	}
	return append(parts, strings.TrimSpace(text[start:]))
}
