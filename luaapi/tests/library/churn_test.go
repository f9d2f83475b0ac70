package library_test

import (
	"fmt"
	"testing"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/policytest"
)

// countEntries counts the entries of all tables that a value leads to.
func countEntries(v lua.LValue, seen map[lua.LValue]bool) (count int) {
	if seen[v] {
		return 0
	}
	seen[v] = true
	switch v := v.(type) {
	case *lua.LTable:
		count = countEntries(v.Metatable, seen)
		v.ForEach(func(key, value lua.LValue) { count += 1 + countEntries(key, seen) + countEntries(value, seen) })
	case *lua.LFunction:
		for _, upvalue := range v.Upvalues {
			count += countEntries(upvalue.Value(), seen)
		}
	}
	return count
}

// expectNoGrowth checks that what the globals of a policy lead to stops growing while a step is repeated.
func expectNoGrowth(l *policytest.Live, step func(round int)) {
	l.Helper()
	const warmUp, rounds = 3, 10
	var entries []int
	for round := range rounds {
		step(round)
		err := l.Env().VM.Do(l.Context(), func(L *lua.LState) error {
			entries = append(entries, countEntries(L.G.Global, map[lua.LValue]bool{}))
			return nil
		})
		if err != nil {
			l.Fatal(err)
		}
	}
	if entries[rounds-1] > entries[warmUp] {
		l.Errorf("the entries of tables keep growing: %v", entries)
	}
}

// churnPolicy keeps its policy function and its remedy in globals, where expectNoGrowth finds their state.
const churnPolicy = `
repairs = 0
decide = %s
repair = remedy { grace = "1s", %s function() repairs = repairs + 1 end }
on("down", repair)
web = virtual_server "10.0.0.1:80" { check = asked, policy = decide, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
`

func TestTheLibraryForgetsServersThatAreGone(t *testing.T) {
	for _, policy := range []string{
		`policy.standard {}`,
		`policy.weighted { function() return 2 end }`,
		`policy.haproxy {}`,
		`policy.primary {}`,
	} {
		t.Run(policy, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(churnPolicy, policy, `max = 1, backoff = "1s",`), func(l *policytest.Live) {
				expectNoGrowth(l, func(round int) {
					addr := fmt.Sprintf("192.168.1.%d:80", round+1)
					l.RunLua(fmt.Sprintf(`try(web:add(%q))`, addr))
					l.Advance(3 * time.Second)
					l.FailChecks(addr)
					l.Advance(10 * time.Second)
					l.RunLua(fmt.Sprintf(`try(web:remove(%q)) health = {}`, addr))
					l.Advance(3 * time.Second)
					l.ExpectLua("repairs", `return repairs`, fmt.Sprint(round+1))
				})
			})
		})
	}
}

func TestARemedyForgetsFailuresThatGotNoRun(t *testing.T) {
	policytest.WithActivePolicy(t, fmt.Sprintf(churnPolicy, "nil", `backoff = "1h",`), func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		expectNoGrowth(l, func(int) {
			l.FailChecks("192.168.0.1:80")
			l.Advance(3 * time.Second)
			l.PassChecks("192.168.0.1:80")
			l.Advance(3 * time.Second)
		})
		l.ExpectLua("repairs", `return repairs`, "1")
	})
}
