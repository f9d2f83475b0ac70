package checklib

import (
	"time"

	"luavs/checks"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
)

// readTTL reads check.ttl {...}.
func readTTL(f *args.Fields, _ Route) Probe {
	for _, name := range []string{"every", "cron", "timeout", "rise", "fall", "fastinter", "downinter", "jitter", "rules"} {
		if f.Has(name) {
			f.Mistake(name, "does not apply to check.ttl: each report takes effect immediately")
		}
	}
	ttl := checks.TTL{Name: f.String("name", ""), Limit: f.Duration("ttl", 0, time.Second)}
	if !f.Has("ttl") {
		f.Mistake("ttl", `is missing: how long a report is valid, as in ttl = "30s"`)
	}
	if ttl.Name != textfmt.OneLine(ttl.Name) {
		f.Mistake("name", "want a short string on one line, got %q", ttl.Name)
	}
	return ttl
}
