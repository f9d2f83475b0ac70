package ipvs

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"
)

// ParseServiceKey parses the result of [ServiceKey.String].
func ParseServiceKey(text string) (ServiceKey, error) {
	wrong := fmt.Errorf("service %q is not like tcp 10.0.0.1:80 or fwmark 7 inet", text)
	first, rest, _ := strings.Cut(text, " ")
	var k ServiceKey
	if first == "fwmark" || first == "monitor" {
		number, family, _ := strings.Cut(rest, " ")
		mark, err := strconv.ParseUint(number, 10, 32)
		if err != nil {
			return ServiceKey{}, wrong
		}
		k = MarkKey(uint32(mark), map[string]Family{"inet": INET, "inet6": INET6, "": monitored}[family])
	} else {
		p, err := ParseProtocol(first)
		if err != nil {
			return ServiceKey{}, wrong
		}
		addr, err := netip.ParseAddrPort(rest)
		if err != nil {
			return ServiceKey{}, wrong
		}
		k = AddrKey(p, addr)
	}
	if k.String() != text {
		return ServiceKey{}, wrong
	}
	return k, nil
}

// MarshalText returns the result of String, so that JSON has it, too.
func (k ServiceKey) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText parses the result of String.
func (k *ServiceKey) UnmarshalText(text []byte) (err error) {
	*k, err = ParseServiceKey(string(text))
	return err
}
