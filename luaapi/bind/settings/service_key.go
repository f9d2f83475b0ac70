package settings

import (
	"fmt"
	"math"
	"strings"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
)

// The words for protocols and address families.
var (
	protocols = map[string]ipvs.Protocol{"tcp": ipvs.TCP, "udp": ipvs.UDP, "sctp": ipvs.SCTP}
	families  = map[string]ipvs.Family{"inet": ipvs.INET, "inet6": ipvs.INET6}
)

// ReadProtocol reads the field protocol. Without it, the protocol is that of the word def,
// or 0 for "".
func ReadProtocol(f *args.Fields, def string) ipvs.Protocol {
	return protocols[f.Enum("protocol", def, "tcp", "udp", "sctp")]
}

// ReadFamily reads the field family, which is "inet" by default.
func ReadFamily(f *args.Fields) ipvs.Family {
	return families[f.Enum("family", "inet", "inet", "inet6")]
}

// ReadKey reads the fields that identify a service: addr, port and protocol, or fwmark
// and family.
func ReadKey(f *args.Fields) ipvs.ServiceKey {
	if !f.Has("fwmark") {
		if f.Has("family") {
			f.Mistake("family", "follows from the address; set it only with fwmark")
		}
		return ipvs.AddrKey(ReadProtocol(f, "tcp"), ReadAddr(f))
	}
	for _, name := range []string{"addr", "port", "protocol"} {
		if f.Has(name) {
			f.Mistake(name, "cannot be combined with fwmark")
		}
	}
	return ipvs.MarkKey(uint32(f.Int("fwmark", 0, 1, math.MaxUint32)), ReadFamily(f))
}

// ParseKey parses the key of a service in the kernel as a user writes it: "10.0.0.1:80", "udp 10.0.0.1:53",
// "fwmark 7" or "fwmark 7 inet6". It only spells out the text for [ipvs.ParseServiceKey]. Save a key as an
// [ipvs.ServiceKey] instead, which may also be that of a monitor.
func ParseKey(text string) (ipvs.ServiceKey, error) {
	words := strings.Fields(text)
	if len(words) == 1 {
		words = []string{"tcp", words[0]}
	}
	switch {
	case len(words) == 2 && protocols[words[0]] != 0:
		addr, err := ParseServer(words[1])
		if err != nil {
			return ipvs.ServiceKey{}, err
		}
		words[1] = addr.String()
	case len(words) >= 2 && words[0] == "fwmark":
		words[1] = strings.TrimLeft(words[1], "0")
		if len(words) == 2 {
			words = append(words, "inet")
		}
	}
	key, err := ipvs.ParseServiceKey(strings.Join(words, " "))
	if err != nil || key.IsMonitor() {
		return ipvs.ServiceKey{}, fmt.Errorf(`want a service such as "10.0.0.1:80", "udp 10.0.0.1:53" or "fwmark 7 inet6", got %q`, text)
	}
	return key, nil
}

// HasKey reports whether the address or mark of a service could be read. If not, that mistake is recorded,
// and whether other settings fit the service cannot be told.
func HasKey(s ipvs.Service) bool { return s.FWMark > 0 || s.Addr.IsValid() }
