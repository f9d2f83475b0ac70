package faults

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// A MockKind is the method of a test that sets a mock.
type MockKind string

// The kinds of mocks.
const (
	Answer   MockKind = "answer"
	Variable MockKind = "env"
	File     MockKind = "file"
	Source   MockKind = "source"
	Followed MockKind = "follow"
	Server   MockKind = "server"
	Track    MockKind = "track"
)

// A Mock is a part of a working world that a test of the policy has described.
type Mock struct {
	Kind MockKind
	Name string // of the call, variable, file, source, document, server or track

	// Fields and Value are Lua source. Only an Answer has Fields.
	Fields, Value string

	// IsNegative is true for an answer such as status 404 or exit code 1, which may be a failure or the ordinary case.
	IsNegative bool
}

// ExampleAnswer returns a mock whose value shows the user the form of a response to a call.
func ExampleAnswer(call, fields string) Mock {
	module, _, _ := strings.Cut(call, ".")
	value := map[string]string{
		"http": `{ status = 200, body = "..." }`,
		"exec": `{ code = 0, text = "..." }`,
		"dns":  `{ records = { "192.0.2.1" } }`,
		"tls":  `{ expires = "90d" }`,
		"icmp": `{ after = "1ms" }`,
	}[module]
	return Mock{Kind: Answer, Name: call, Fields: fields, Value: cmp.Or(value, `{ text = "..." }`)}
}

func (m Mock) sameSubject(other Mock) bool {
	return m.Kind == other.Kind && m.Name == other.Name && m.Fields == other.Fields
}

// statement returns the line of a test that sets the mock.
func (m Mock) statement() string {
	switch m.Kind {
	case Answer:
		if m.Value == "nil" {
			return fmt.Sprintf("t:answer(%s, %s)", quote(m.Name), m.Fields)
		}
		return fmt.Sprintf("t:answer(%s, %s, %s)", quote(m.Name), m.Fields, m.Value)
	case Server, Track:
		return fmt.Sprintf("t:%s(%s):answers(%s)", m.Kind, quote(m.Name), m.Value)
	}
	return fmt.Sprintf("t:%s(%s, %s)", m.Kind, quote(m.Name), m.Value)
}

// Mocks has at most one mock for each subject, in the order in which a test must set them.
type Mocks []Mock

// Test returns a test that provides the mocks for a policy, or "" if there are none. Its title names the first mock,
// because a later search may print another such test, and titles must differ.
func (all *Mocks) Test(policy string) string {
	if len(*all) == 0 {
		return ""
	}
	var statements []string
	for _, l := range (scenario{mocks: *all}).lines(policy) {
		statements = append(statements, l.text)
	}
	first := (*all)[0]
	subject := strings.TrimSpace(first.Name + " " + strings.ReplaceAll(first.Fields, `"`, ""))
	return testSource("mocks for "+subject, statements)
}

// Add adds the mocks whose subjects are new, because tests usually begin with the ordinary case. A success replaces a
// negative answer. A more specific answer goes after a general one, which it overrides.
func (all *Mocks) Add(mocks ...Mock) {
	for _, m := range mocks {
		if !m.IsNegative {
			*all = slices.DeleteFunc(*all, func(old Mock) bool { return old.IsNegative && old.sameSubject(m) })
		}
		if !slices.ContainsFunc(*all, m.sameSubject) {
			*all = append(*all, m)
		}
	}
	slices.SortStableFunc(*all, func(a, b Mock) int { return cmp.Compare(len(a.Fields), len(b.Fields)) })
}
