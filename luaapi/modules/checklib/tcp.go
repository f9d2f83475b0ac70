package checklib

import (
	"regexp"
	"slices"

	"luavs/checks"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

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
