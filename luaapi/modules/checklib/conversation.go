package checklib

import (
	"regexp"
	"slices"
	"strconv"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

// check.tcp and check.udp can hold a conversation with a server: they send data, and expect a response.

// readTCP reads check.tcp {...}.
func readTCP(f *args.Fields, to Route) Probe {
	tcp := checks.TCP{Route: to.Route, Proxy: settings.ReadProxyProtocol(f), KeepsResponse: hasFunction(f)}
	steps := readSteps(f)
	if tcp.KeepsResponse && !slices.ContainsFunc(steps, expectsResponse) {
		f.Mistake("", `its function would get no response: set expect to the text that ends it, such as expect = "\n"`)
	}
	if len(steps) == 1 && steps[0].ExpectHex.String() == "" {
		step := steps[0]
		tcp.Send, tcp.Expect, tcp.ExpectMatch = step.Send, step.Expect, step.ExpectMatch
	} else {
		tcp.Steps = steps
	}
	return accepted(f, tcp, tcp.Mistakes())
}

func expectsResponse(step checks.Step) bool {
	return len(step.Expect) > 0 || step.ExpectMatch != nil || step.ExpectHex.String() != ""
}

// readPattern reads a regular expression in Go's syntax (RE2).
func readPattern(f *args.Fields, name string) *regexp.Regexp {
	text := f.String(name, "")
	if text == "" {
		return nil
	}
	re, err := regexp.Compile(text)
	if err != nil {
		f.Mistake(name, "%v", err)
	}
	return re
}

// readUDP reads check.udp {...}.
func readUDP(f *args.Fields, to Route) Probe {
	step := readStep(f)
	const most = 65507 // bytes in a datagram
	udp := checks.UDP{
		Route: to.Route,
		Send:  step.Send, Expect: step.Expect, ExpectMatch: step.ExpectMatch, ExpectHex: step.ExpectHex,
		MinLength: f.Int("min_length", 0, 1, most),
		MaxLength: f.Int("max_length", 0, 1, most),

		KeepsResponse: hasFunction(f),
	}
	wants := slices.ContainsFunc([]string{"expect", "expect_match", "expect_hex", "min_length", "max_length"}, f.Has)
	udp.Reply = f.Bool("reply", wants)
	if wants && !udp.Reply {
		f.Mistake("reply", "is false, but other fields expect an answer")
	}
	if udp.KeepsResponse && !f.Bool("reply", true) {
		f.Mistake("reply", "is false, but the function needs a response")
	}
	return accepted(f, udp, udp.Mistakes())
}

// readHex reads bytes in hexadecimal digits. A dot matches any digit.
func readHex(f *args.Fields, name string) check.Hex {
	if !f.Has(name) {
		return check.Hex{}
	}
	return parseHex(f, name, f.String(name, "00"))
}

// readExpectedHex reads expect_hex: one sequence of bytes, or a list of which all must be found.
func readExpectedHex(f *args.Fields) check.Hex {
	const name = "expect_hex"
	if f.Value(name).Type() != lua.LTTable {
		return readHex(f, name)
	}
	texts := f.Strings(name)
	if len(texts) == 0 {
		f.Mistake(name, `want bytes such as "0d0a", or a list of them`)
		return check.Hex{}
	}
	all := parseHex(f, name, texts[0])
	for _, text := range texts[1:] {
		all = all.And(parseHex(f, name, text))
	}
	return all
}

func parseHex(f *args.Fields, name, text string) check.Hex {
	h, err := check.ParseHex(text)
	if err != nil {
		f.Mistake(name, "%v", err)
	}
	return h
}

// readSend reads the data to send: send, or send_hex.
func readSend(f *args.Fields) []byte {
	text := f.String("send", "")
	hex := readHex(f, "send_hex")
	data, exact := hex.Bytes()
	switch {
	case !exact:
		f.Mistake("send_hex", "want exact bytes; a dot works only in expect_hex")
	case len(data) > 0 && text != "":
		f.Mistake("send_hex", "cannot be combined with send")
	case len(data) > 0:
		return data
	}
	return []byte(text)
}

// readStep reads one step of a conversation.
func readStep(f *args.Fields) checks.Step {
	return checks.Step{
		Send:        readSend(f),
		Expect:      []byte(f.String("expect", "")),
		ExpectMatch: readPattern(f, "expect_match"),
		ExpectHex:   readExpectedHex(f),
	}
}

var stepFields = []string{"send", "send_hex", "expect", "expect_match", "expect_hex"}

// readSteps reads a conversation: the fields of one step, or steps, a list of
// tables with these fields.
func readSteps(f *args.Fields) []checks.Step {
	single := readStep(f)
	given := slices.ContainsFunc(stepFields, f.Has)
	if !f.Has("steps") {
		if !given {
			return nil
		}
		return []checks.Step{single}
	}
	if given {
		f.Mistake("steps", "cannot be combined with send and expect; write them as steps")
	}
	sub := f.Sub("steps")
	if sub == nil {
		return nil
	}
	if items := sub.List(); len(items) > 0 {
		steps := stepsIn(sub, items)
		for i := range steps {
			steps[i].DiscardRest = f.Value("rules") == lua.LString("haproxy")
		}
		return steps
	}
	f.Mistake("steps", `want a list such as { { expect = "220" }, { send = "QUIT\r\n" } }`)
	return nil
}

// stepsIn reads the items of a list of steps.
func stepsIn(f *args.Fields, items []lua.LValue) (steps []checks.Step) {
	for i, item := range items {
		place := strconv.Itoa(i + 1)
		table, ok := item.(*lua.LTable)
		if !ok {
			if item != lua.LNil {
				f.Mistake(place, `want a table such as { send = "PING" } or { expect = "PONG" }, got %s`, args.ShowType(item))
			}
			continue
		}
		steps = append(steps, readStep(f.Item(i+1)))
		if first, _ := table.Next(lua.LNil); first == lua.LNil {
			f.Mistake(place, "neither sends nor expects anything")
		}
	}
	return steps
}
