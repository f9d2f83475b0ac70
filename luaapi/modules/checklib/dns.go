package checklib

import (
	"slices"

	"luavs/checks"
	"luavs/internal/dns"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

// readDNS reads check.dns {...}.
func readDNS(f *args.Fields, to Route) Probe {
	check := checks.DNS{
		Route:       to.Route,
		Proxy:       settings.ReadProxyProtocol(f),
		Name:        f.String("name", ""),
		Type:        f.Enum("type", "", dns.Types()...),
		TCP:         f.Enum("transport", "udp", "udp", "tcp") == "tcp",
		NoRecursion: !f.Bool("recursion", true),
		EDNS:        f.Int("edns", 0, 0, 65535),
		Codes:       f.Strings("rcode"),
		Answers:     f.Strings("answer"),
		AnswerMatch: readPattern(f, "answer_match"),
		MinAnswers:  f.Int("min_answers", defaultMinAnswers(f), 0, 1000),
	}
	if f.Has("edns") && check.EDNS == 0 {
		check.EDNS = -1
	}
	return accepted(f, check, check.Mistakes())
}

// defaultMinAnswers requires a record of a check that asks for one, unless other fields say what it must get. A name
// alone is not enough, because the default type is SOA, which a host name lacks.
func defaultMinAnswers(f *args.Fields) int {
	asksForRecord := f.Has("name") && f.Has("type")
	hasOwnCriteria := slices.ContainsFunc([]string{"rcode", "answer", "answer_match", "rules"}, f.Has)
	if asksForRecord && !hasOwnCriteria {
		return 1
	}
	return 0
}
