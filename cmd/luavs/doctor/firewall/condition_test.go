package firewall

import (
	"strings"
	"testing"
)

func TestWhatARuleSelects(t *testing.T) {
	type selection struct{ mayTargetServers, onlyServers, source, sourcePort bool }
	for match, want := range map[string]selection{
		"-o eth0":                    {mayTargetServers: true},
		"-s 10.1.0.0/16":             {source: true},
		"! -s 10.1.0.0/16":           {mayTargetServers: true},
		"-s 10.1.0.0/16 -d 10.2.0.1": {mayTargetServers: true, onlyServers: true, source: true},
		"-m ipvs --vaddr 10.0.0.1":   {mayTargetServers: true, onlyServers: true},
		"-p tcp -m tcp --sport 80":   {mayTargetServers: true, sourcePort: true},
	} {
		r := prerouting("nat", match+" -j ACCEPT")[0].rules[0]

		got := selection{r.MayTargetServers(), r.SinglesOutServers(), r.SelectsSource(), r.SelectsSourcePort()}

		if got != want {
			t.Errorf("%s: got %+v, want %+v", match, got, want)
		}
	}
}

func TestOnlyACertainRuleUntracks(t *testing.T) {
	for rules, want := range map[string]bool{
		"-j CT --notrack":                    true,
		"-j CT --helper ftp":                 false,
		"-p udp -j NOTRACK":                  false,
		"-s 10.9.0.9 -j NOTRACK":             false,
		"-j NOTRACK; -s 10.9.0.9 -j NOTRACK": true,
	} {
		if got := prerouting("raw", strings.Split(rules, "; ")...).Untracks(request); got != want {
			t.Errorf("%s: got %v, want %v", rules, got, want)
		}
	}
}
