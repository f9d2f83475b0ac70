package language_test

import (
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

func TestPlainDataCanBeListedAndEncoded(t *testing.T) {
	const policy = policytest.TwoServerWeb + `
		result = false
		on("down", function(ev) result = ev.result end)
		function listed(data, name) for key, value in pairs(data) do if key == name then return value end end end`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.FailChecks("192.168.0.1:80")
		l.Advance(time.Minute)

		for _, c := range []struct{ data, field, want string }{
			{"web.stats", "connections", "0"},
			{"web.servers[1].stats", "in_byte_rate", "0"},
			{"web.servers[1].checks[1]", "state", "down"},
			{"result", "outcome", "fail"},
		} {
			l.ExpectLua("pairs of "+c.data, "return listed("+c.data+", '"+c.field+"')", c.want)
			l.ExpectLua("JSON of "+c.data, "return json.decode(json.encode { "+c.data+" })[1]."+c.field, c.want)
		}

		// The text in plain data can be secret, as the body of a response is.
		l.RunLua("log.info({ web.servers[1].checks[1] })")
		l.ExpectLogged("outcome", 0)
	})
}

func TestAnObjectThatIsNotPlainDataSaysWhatToWrite(t *testing.T) {
	policytest.WithActivePolicy(t, policytest.TwoServerWeb, func(l *policytest.Live) {
		for call, want := range map[string]string{
			"pcall(pairs, web)":          "pairs: this virtual server is an object, not a table; name the fields that you need, as in { addr = x.addr }",
			"pcall(ipairs, web)":         "ipairs: this virtual server is an object",
			"pcall(ipairs, web.stats)":   "table expected",
			"pcall(pairs, nil)":          "table expected, got nil",
			"pcall(pairs, spawn(print))": "this task is an object, not a table; name the fields that you need, as in { done = x.done }",
			"json.encode(web.servers)":   "value[1]: this real server is an object",
		} {
			l.ExpectIn(call, l.Lua("return (select(2, "+call+"))"), want)
		}
	})
}
