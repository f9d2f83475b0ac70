package luaapi

import (
	"fmt"
	"testing"
	"time"
)

// The Lua module store keeps a policy's values in the daemon's saved state.

func TestStoreIsRefusedInAOneOffScript(t *testing.T) {
	for _, call := range []string{`store.get("x")`, `store.set("x", 1)`, `store.delete("x")`, `store.keys()`} {
		err := Exec(t.Context(), "script", []byte(call), Options{})

		expectContains(t, "the error of "+call, fmt.Sprint(err), "works only in a policy that luavs run loads")
	}
}

func TestStoredValuesOutlastAReloadUntilTheyExpire(t *testing.T) {
	const (
		writer = `on("start", function() store.set("n", 7) store.set("short", 1, { ttl = "1m" }) end)`
		reader = `local n = store.get("n") on("reload", function() store.set("read_at_load", n) end)`
	)
	withActivePolicy(t, writer, func(l *live) {
		l.advance(time.Second)

		l.load(reader)
		l.advance(time.Second)
		l.expectLua("a value after the reload", `return store.get("n")`, "7")
		l.expectLua("that value while the policy loaded", `return store.get("read_at_load")`, "7")
		l.expectLua("a value within its TTL", `return store.get("short")`, "1")

		l.advance(time.Minute)
		l.expectLua("a value without a TTL", `return store.get("n")`, "7")
		l.expectLua("a value after its TTL", `return store.get("short", "the default")`, "the default")
	})
}

func TestAReplacedPolicyCannotChangeTheStore(t *testing.T) {
	withActivePolicy(t, `on("start", function() store.set("n", 7) end)`, func(l *live) {
		l.advance(time.Second)
		replacedHandle := l.policy.rt.Handle
		l.load("")
		l.advance(time.Second)
		if !replacedHandle.Over() {
			l.Fatal("the old policy is still active after a reload")
		}

		// The old VM is closed and can run no code, so the new policy borrows its connection to the engine.
		activeHandle := l.policy.rt.Handle
		l.policy.rt.Handle = replacedHandle
		setError := l.lua(`store.set("n", 8)`)
		deleteError := l.lua(`store.delete("n")`)
		l.policy.rt.Handle = activeHandle

		l.expect("the error of set", setError, "test:1: store.set: this policy is no longer active")
		l.expect("the error of delete", deleteError, "test:1: store.delete: this policy is no longer active")
		l.expectLua("the value", `return store.get("n")`, "7")
	})
}
