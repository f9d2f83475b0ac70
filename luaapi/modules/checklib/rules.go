package checklib

import (
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/bind/args"
)

// checkDefaults are the defaults for the timing of a check and its verdict. The field
// rules selects those of another program.
type checkDefaults struct {
	every   time.Duration
	timeout time.Duration // zero: as every
	short   bool          // [model.ShortTimeout] replaces timeout
	fast    time.Duration // zero: none
	rise    int
	fall    int
	initial string
}

// defaultRules are the defaults of LuaVS: the intervals and counts of HAProxy, a timeout
// of one second unless [Timing.WaitForBusyServer] lengthens it, and an unknown state before the first result.
var defaultRules = checkDefaults{every: 2 * time.Second, short: true, rise: 2, fall: 3, initial: "unknown"}

// readRules reads the field rules. Kind is such as "check.tcp".
func readRules(f *args.Fields, kind string) checkDefaults {
	switch f.Enum("rules", "", "haproxy", "keepalived", "ldirectord") {
	case "haproxy":
		return checkDefaults{every: 2 * time.Second, rise: 2, fall: 3, initial: "up"}
	case "keepalived":
		return keepalivedRules(kind)
	case "ldirectord":
		return ldirectordRules(kind, slices.ContainsFunc([]string{"steps", "expect", "expect_match", "expect_hex"}, f.Has))
	}
	return defaultRules
}

// keepalivedRules returns the defaults of keepalived's checkers. A server is up before its
// first check. It goes down after one retry, which comes a second later, or three seconds
// for HTTP. One pass brings it back. A MISC_CHECK has no retry unless it is asked for, and
// as much time as its interval; a DNS_CHECK has three retries at its normal interval.
func keepalivedRules(kind string) checkDefaults {
	r := checkDefaults{every: time.Minute, timeout: 5 * time.Second, fast: time.Second, rise: 1, fall: 2, initial: "up"}
	switch kind {
	case "check.http", "check.https":
		r.fast = 3 * time.Second
	case "check.exec":
		r.timeout, r.fall = 0, 1
	case "check.dns":
		r.fall, r.fast = 4, 0
	}
	return r
}

// ldirectordRules returns the defaults of ldirectord's checks. One that only connects, pings or
// runs a program has 5 seconds; one that negotiates with the server has 30.
func ldirectordRules(kind string, expects bool) checkDefaults {
	r := checkDefaults{every: 10 * time.Second, timeout: 30 * time.Second, rise: 1, fall: 1, initial: "unknown"}
	switch kind {
	case "check.tcp", "check.udp", "check.icmp", "check.exec", "check.lua":
		if !expects {
			r.timeout = 5 * time.Second
		}
	}
	return r
}

// answerRules are what another program accepts from a web server.
type answerRules struct {
	status      string // empty: as LuaVS
	redirects   int    // how many it follows
	partialBody bool   // the expected text counts even if the body ends early, or never
	anyPath     bool   // such as "OPTIONS/master", which guides to Patroni have
}

// readAnswerRules returns those that the field rules selects. A status that is set replaces those
// about the status, because it may be the one of a redirect.
func readAnswerRules(f *args.Fields) (rules answerRules) {
	switch f.Value("rules") {
	case lua.LString("haproxy"):
		rules = answerRules{status: "200-399", partialBody: true, anyPath: true}
	case lua.LString("ldirectord"):
		rules = answerRules{redirects: 7}
	}
	if f.Has("status") {
		rules.status, rules.redirects = "", 0
	}
	return rules
}

var initialWords = []string{"unknown", "up", "down", "fully-up", "fully-down"}

var initials = map[string]model.Initial{
	"unknown": model.InitialUnknown, "up": model.InitialUp, "down": model.InitialDown,
	"fully-up": model.InitialFullyUp, "fully-down": model.InitialFullyDown,
}
