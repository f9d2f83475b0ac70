package checklib

import (
	"fmt"
	"strings"
	"testing"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/clock/schedule"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

// valuesOf evaluates Lua expressions.
func valuesOf(t *testing.T, code string) (L *lua.LState, values []lua.LValue) {
	t.Helper()
	L = lua.NewState(lua.Options{SkipOpenLibs: true})
	t.Cleanup(L.Close)
	if err := L.DoString("return " + code); err != nil {
		t.Fatal(err)
	}
	for i := range L.GetTop() {
		values = append(values, L.Get(i+1))
	}
	return L, values
}

// fieldsOf returns the kind and the fields of a declaration such as "tcp { port = 80 }".
func fieldsOf(t *testing.T, declaration string) (kind string, f *args.Fields) {
	t.Helper()
	kind, table, _ := strings.Cut(declaration, " ")
	L, values := valuesOf(t, table)
	return kind, args.Table(L, values[0].(*lua.LTable), "check."+kind)
}

func TestTimingAndItsDefaults(t *testing.T) {
	for declaration, want := range map[string]string{ // every, timeout, fastinter, jitter, rise, fall
		`tcp {}`:                                      "2s 1s 0s 0s 2 3",
		`tcp { every = "500ms" }`:                     "500ms 500ms 0s 0s 2 3",
		`tcp { timeout = "5s" }`:                      "5s 5s 0s 0s 2 3",
		`tcp { jitter = "10%", fastinter = "1s" }`:    "2s 1s 1s 200ms 2 3",
		`tcp { rise = 1, fall = { 5, refused = 0 } }`: "2s 1s 0s 0s 1 5",
		`tcp { rules = "haproxy", every = "9s" }`:     "9s 9s 0s 0s 2 3",
		`tcp { rules = "keepalived" }`:                "1m0s 5s 1s 0s 1 2",
		`tcp { rules = "keepalived", every = "1s" }`:  "1s 5s 1s 0s 1 2",
		`http { rules = "keepalived", every = "1s" }`: "1s 5s 3s 0s 1 2",
		`tcp { fastinter = "5s" }`:                    "2s 1s 5s 0s 2 3",
		`https { rules = "keepalived" }`:              "1m0s 5s 3s 0s 1 2",
		`dns { rules = "keepalived" }`:                "1m0s 5s 0s 0s 1 4",
		`exec { rules = "keepalived" }`:               "1m0s 1m0s 1s 0s 1 1",
		`tcp { rules = "ldirectord" }`:                "10s 5s 0s 0s 1 1",
		`tcp { rules = "ldirectord", expect = "ok" }`: "10s 30s 0s 0s 1 1",
		`http { rules = "ldirectord" }`:               "10s 30s 0s 0s 1 1",
	} {
		kind, f := fieldsOf(t, declaration)
		c := ReadTiming(f, "check."+kind)
		if got := fmt.Sprint(time.Duration(c.schedule.(schedule.Every)), c.timeout, c.fast, c.jitter, c.limits.Rise, c.limits.Fall); got != want {
			t.Errorf("%s: got %s, want %s", declaration, got, want)
		}
	}
}

func TestTheDefaultTimeoutSuitsTheTransport(t *testing.T) {
	for declaration, want := range map[string]string{ // the timeout, and whether it is the long default
		`http {}`:                               "3s true",
		`tcp {}`:                                "3s true",
		`postgresql {}`:                         "3s true",
		`exec { "/bin/true" }`:                  "3s true",
		`dns { transport = "tcp" }`:             "3s true",
		`agent { port = 9707 }`:                 "3s true",
		`dns {}`:                                "1s false",
		`udp { send = "a" }`:                    "1s false",
		`icmp {}`:                               "1s false",
		`interface { "eth0" }`:                  "1s false",
		`http { every = "500ms" }`:              "750ms true",
		`http { every = "1s" }`:                 "1.5s true",
		`http { every = "10s" }`:                "3s true",
		`http { cron = "* * * * *" }`:           "3s true",
		`http { every = "2s", timeout = "3s" }`: "3s false",
		`http { rules = "haproxy" }`:            "2s false",
	} {
		kind, f := fieldsOf(t, declaration)
		spec := Kinds(&host.Host{})[kind].Read(f, "check."+kind)
		c := spec.Check()
		if got := fmt.Sprint(c.Timeout, " ", c.IsPatient); got != want {
			t.Errorf("%s: got %s, want %s", declaration, got, want)
		}
	}
}

func TestHowTheEngineMayRunACheck(t *testing.T) {
	type traits struct {
		shared, onDemand bool
		rise, fall       int
	}
	for declaration, want := range map[string]traits{
		`tcp {}`:                          {true, true, 2, 3},
		`tcp { via = "service" }`:         {false, true, 2, 3},
		`tcp { cron = "* * * * *" }`:      {true, false, 2, 3},
		`process { "haproxy" }`:           {true, false, 1, 1},
		`process { "haproxy", fall = 4 }`: {true, false, 1, 4},
		`interface { "eth0", rise = 4 }`:  {true, false, 4, 1},
		`ttl { ttl = "30s" }`:             {false, false, 1, 1},
	} {
		kind, f := fieldsOf(t, declaration)
		spec := Kinds(&host.Host{})[kind].Read(f, "check."+kind)
		c := spec.Check()
		if got, mistakes := (traits{c.Shared, c.OnDemand, c.Limits.Rise, c.Limits.Fall}), f.Done(); got != want || len(mistakes) > 0 {
			t.Errorf("%s: got %+v, want %+v; %s", declaration, got, want, args.Join(mistakes))
		}
	}
}

func TestTimingThatIsRejected(t *testing.T) {
	for fields, want := range map[string]string{
		`jitter = "2s"`:                      "not shorter than every",
		`jitter = "100%"`:                    "below 100%",
		`jitter = "10%", cron = "* * * * *"`: "needs every",
		`fall = { 1, 2 }`:                    "want one number",
		`fall = 0`:                           "fall",
	} {
		_, f := fieldsOf(t, "tcp {"+fields+"}")
		ReadTiming(f, "check.tcp")
		if got := args.Join(f.Done()); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", fields, got, want)
		}
	}
}
