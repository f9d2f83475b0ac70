package faultsearch

import (
	"cmp"
	"fmt"
	"slices"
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
)

// A Mock is a part of a working world that a test of the policy has described.
type Mock struct {
	Kind MockKind
	Name string // of the call, variable, file, source, document or server

	// Fields and Value are Lua source. Only an Answer has Fields.
	Fields, Value string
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
	case Server:
		return fmt.Sprintf("t:server(%s):answers(%s)", quote(m.Name), m.Value)
	}
	return fmt.Sprintf("t:%s(%s, %s)", m.Kind, quote(m.Name), m.Value)
}

// Mocks has at most one mock for each subject, in the order in which a test must set them.
type Mocks []Mock

// Add adds the mocks whose subjects are new, because tests usually begin with the ordinary case. A more specific
// answer goes after a general one, which it overrides.
func (all *Mocks) Add(mocks ...Mock) {
	for _, m := range mocks {
		if !slices.ContainsFunc(*all, m.sameSubject) {
			*all = append(*all, m)
		}
	}
	slices.SortStableFunc(*all, func(a, b Mock) int { return cmp.Compare(len(a.Fields), len(b.Fields)) })
}
