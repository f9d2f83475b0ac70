package policy

import (
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/luaapi/lua/vm"
)

// A policy sees the expiry of a certificate in the form that os.time returns, so that it can compare and format it.
func TestTheExpiryOfACertificateIsAUnixTimeInLua(t *testing.T) {
	const script = `
		local result = server_checks[1]
		got = result.outcome .. " " .. result.cause .. " " .. os.date("!%Y-%m-%d", result.expires)`
	result := check.Result{
		Outcome: check.Degraded,
		Cause:   check.TLS,
		Expires: time.Date(2023, time.November, 14, 22, 13, 20, 999, time.UTC),
	}
	server := &model.ServerView{Checks: []model.CheckView{{Last: result}}}
	L := vm.New(vm.Options{}).State()
	L.SetGlobal("server_checks", checkList(L, server))

	if err := L.DoString(script); err != nil {
		t.Fatal(err)
	}

	const want = "degraded tls 2023-11-14"
	if got := L.GetGlobal("got").String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
