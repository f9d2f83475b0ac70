package sourcelib

import (
	"math"
	"time"

	"luavs/engine/model"
	"luavs/engine/pool/discovery"
	"luavs/internal/dns"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/settings"
)

const dnsUsage = `source.dns { name = "web.example.org" }`

func readDNS(_ *callback.Env, f *args.Fields, s *spec) {
	s.readTiming(f, 10*time.Second, 5*time.Second)
	d := discovery.DNS{
		Name:     f.String("name", ""),
		Type:     f.Enum("type", "A", "A", "AAAA", "SRV"),
		Port:     uint16(f.Int("port", 0, 1, math.MaxUint16)),
		Family:   settings.ReadFamily(f), // of an SRV record's target
		Resolver: settings.ReadNameServer(f, "resolver"),
	}
	if _, err := dns.NewName(d.Name); err != nil {
		f.Mistake("name", `want the name of a domain such as "web.example.org", got %q`, d.Name)
	}
	if d.Type == "SRV" && f.Has("port") {
		f.Mistake("port", "is for A and AAAA; SRV records contain the port")
	}
	if d.Type != "SRV" && f.Has("family") {
		f.Mistake("family", "is for SRV, as the address family of its targets")
	}
	s.discovery.ID = "dns " + d.String()
	s.discovery.Lenient = true
	s.newSource = func() model.Source { return d }
}
