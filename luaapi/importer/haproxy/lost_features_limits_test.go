package haproxy

import (
	"slices"
	"strings"
	"testing"

	"luavs/luaapi/importer/emit"
)

// changesOf returns the report on a file in which | ends a line, without the line on what has no effect.
func changesOf(t *testing.T, file string) string {
	t.Helper()
	p := &emit.Policy{}
	err := importAlone(p, []emit.File{{Path: "f", Text: strings.ReplaceAll(file, "|", "\n")}}, resolve)
	if err != nil || !p.Complete() {
		t.Fatalf("%s: want a complete policy, got %v\n%s", file, err, p.Text())
	}
	isSummary := func(line string) bool { return strings.HasPrefix(line, "not imported") }
	return strings.Join(slices.DeleteFunc(p.Report(), isSummary), "\n")
}

// Each place has all of its limits at once, so that the note on one cannot hide another.
func TestEveryLostLimitAndTimeoutIsReported(t *testing.T) {
	ofFrontend := []string{"maxconn", "backlog", "timeout client", "timeout client-fin", "timeout http-request", "timeout http-keep-alive"}
	ofBackend := []string{"fullconn", "timeout connect", "timeout queue", "timeout server", "timeout server-fin", "timeout tunnel"}
	const frontend, backend = "|frontend f|bind 10.0.0.1:80|default_backend b|", "|backend b|timeout check 5s" + serverA + "check|"
	for _, tt := range []struct {
		before, separator, after string
		names                    []string
	}{
		{"global", "|", web + serverA, []string{"maxconn", "maxconnrate", "maxsessrate", "hard-stop-after"}},
		{"defaults", "|", frontend + backend, slices.Concat(ofFrontend, ofBackend)},
		{"defaults", "|", frontend + backend, []string{"clitimeout", "srvtimeout", "contimeout"}},
		{web, "|", serverA, slices.Concat(ofFrontend, ofBackend)},
		{frontend, "|", backend, ofFrontend},
		{backend, "|", frontend, ofBackend},
		{web + "bind 10.0.0.1:81", " ", serverA, []string{"maxconn", "backlog", "tcp-ut"}},
		{web + serverA, " ", "", []string{"maxconn", "minconn", "maxqueue", "tcp-ut"}},
	} {
		file := tt.before + tt.separator + strings.Join(tt.names, " 100"+tt.separator) + " 100" + tt.after
		report := changesOf(t, file)
		words := strings.NewReplacer(":", " ", ",", " ").Replace(report)
		for _, name := range tt.names {
			if !strings.Contains(words, " "+name+" ") {
				t.Errorf("%s: the report lacks %s:\n%s", file, name, report)
			}
		}
	}
}

func TestTheAdviceSuitsTheProxyToo(t *testing.T) {
	for directives, want := range map[string]string{
		"timeout client 500":                  "ipvs.timeouts { tcp = 1 }",
		"timeout server 15m":                  "ipvs.timeouts { tcp = 900 }",
		"timeout server 1m|timeout tunnel 2h": "ipvs.timeouts { tcp = 7200 }",
		"retries 3":                           "the built-in proxy tries up to two other servers",
		"option redispatch":                   "the built-in proxy tries up to two other servers",
		"stick-table type ip size 1k expire 1m peers p|stick on src": `with the built-in proxy, use the scheduler "mh"`,
	} {
		if report := changesOf(t, web+directives+serverA); !strings.Contains(report, want) {
			t.Errorf("%s: want %q in\n%s", directives, want, report)
		}
	}
}
