package runtime_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// The Lua module store keeps a policy's values in the daemon's saved state.

func TestStoreIsRefusedInAOneOffScript(t *testing.T) {
	for _, call := range []string{`store.get("x")`, `store.set("x", 1)`, `store.delete("x")`, `store.keys()`} {
		err := policy.Exec(t.Context(), "script", []byte(call), policy.Options{})

		policytest.ExpectContains(t, "the error of "+call, fmt.Sprint(err), "works only in a policy that luavs run loads")
	}
}

func TestStoredValuesOutlastAReloadUntilTheyExpire(t *testing.T) {
	const (
		writer = `on("start", function() store.set("n", 7) store.set("short", 1, { ttl = "1m" }) end)`
		reader = `local n = store.get("n") on("reload", function() store.set("read_at_load", n) end)`
	)
	policytest.WithActivePolicy(t, writer, func(l *policytest.Live) {
		l.Advance(time.Second)

		l.Load(reader)
		l.Advance(time.Second)
		l.ExpectLua("a value after the reload", `return store.get("n")`, "7")
		l.ExpectLua("that value while the policy loaded", `return store.get("read_at_load")`, "7")
		l.ExpectLua("a value within its TTL", `return store.get("short")`, "1")

		l.Advance(time.Minute)
		l.ExpectLua("a value without a TTL", `return store.get("n")`, "7")
		l.ExpectLua("a value after its TTL", `return store.get("short", "the default")`, "the default")
	})
}

func TestAReplacedPolicyCannotChangeTheStore(t *testing.T) {
	policytest.WithActivePolicy(t, `on("start", function() store.set("n", 7) end)`, func(l *policytest.Live) {
		l.Advance(time.Second)
		replacedHandle := l.Env().Handle
		l.Load("")
		l.Advance(time.Second)
		if !replacedHandle.Over() {
			l.Fatal("the old policy is still active after a reload")
		}

		// The old VM is closed and can run no code, so the new policy borrows its connection to the engine.
		activeHandle := l.Env().Handle
		l.Env().Handle = replacedHandle
		setError := l.Lua(`store.set("n", 8)`)
		deleteError := l.Lua(`store.delete("n")`)
		l.Env().Handle = activeHandle

		l.Expect("the error of set", setError, "test:1: store.set: this policy is no longer active")
		l.Expect("the error of delete", deleteError, "test:1: store.delete: this policy is no longer active")
		l.ExpectLua("the value", `return store.get("n")`, "7")
	})
}

func TestClearingOrFillingTheStoreSparesTheRecordsOfLuaVS(t *testing.T) {
	const src = `
		virtual_server "10.0.0.1:80" {
			check = asked, policy = policy.primary {}, real_server "192.168.0.1:80", real_server "192.168.0.2:80",
		}
		window { name = "night", cron = "* * * * *", duration = "2h", leave = function() log.info "has left" end }
		on("down", remedy { settle = "1h", backoff = "1h", function() log.info "has repaired" end })
		notify.call { function() log.info "has paged" end }`
	const clearStore = `for _, prefix in ipairs { "", "remedy/", "notify.", "luavs" } do
		for _, key in ipairs(store.keys(prefix)) do store.delete(key) end
	end`
	const fillStore = `local n = 0
	for bits = 15, 0, -1 do
		while store.set(tostring(n), ("x"):rep(2 ^ bits)) do n = n + 1 end
	end`
	tests := map[string]struct{ before, after string }{"cleared": {after: clearStore}, "full": {before: fillStore}}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
				l.Advance(5 * time.Second)
				l.ExpectLua("the keys", `return table.concat(store.keys(), ", ")`, "")
				l.RunLua(tt.before)
				l.FailChecks("192.168.0.2:80")
				l.Advance(2 * time.Minute)
				l.RunLua(tt.after)

				l.Load(src + ` health["192.168.0.2:80"] = false`)
				l.Advance(2 * time.Minute)
				l.ExpectLogged("has repaired", 1)
				l.ExpectLogged("has paged", 1)

				pauseFor(l, "1h", "night")
				l.Advance(time.Second)
				l.ExpectLogged("has left", 1)
			})
		})
	}
}
