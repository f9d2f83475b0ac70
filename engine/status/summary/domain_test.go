package summary

import (
	"strings"
	"testing"

	"luavs/engine/status"
	"luavs/engine/status/phrase"
)

func TestTheDomainIsWhatAllHostNamesShare(t *testing.T) {
	for names, want := range map[string]phrase.Domain{
		"a.example.net":                           ".example.net",
		"a.fra.example.net a.ams.example.net":     ".example.net",
		"a.example.net a.myexample.net":           ".net",
		"a.example.net example.net":               ".net",
		"a.example.net a.example.org b.other.org": "",
		"web1 a.example.net 192.168.0.1:80":       ".example.net",
		"app-v1.2 api-v1.2 .net web.":             "",
	} {
		s := site()
		for name := range strings.FieldsSeq(names) {
			one := service(name, ".")
			one.Servers[0].Name = name
			s.Policies[0].Services = append(s.Policies[0].Services, one)
		}

		v, err := Look(status.StreamOf(s), nil, Query{})

		if v.Summary.Domain != want || err != nil {
			t.Errorf("%s: got %q and %v, want %q", names, v.Summary.Domain, err, want)
		}
	}
}
