package source

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"luavs/checks"
	"luavs/checks/dns"
	"luavs/engine"
	"luavs/engine/model"
)

const (
	maxTagBytes = 4 << 10 // of the tags of one entry
	maxReason   = 300     // bytes of the reason why an entry is skipped
)

var errTooManyEntries = fmt.Errorf("more than %d servers", model.MaxMembers)

// An Entry is an item of a list: a server, or a host name that stands for a server at each of its addresses.
type Entry struct {
	engine.Member
	Host string // if it is not empty, Addr has only the port
}

// Entries are a list as it was read, before its host names are resolved.
type Entries struct {
	List    []Entry
	Skipped []string // as in [engine.Listing]
	Names   Names    // how to resolve
}

// Skip notes why the entry at a place such as "entry 3" is left out.
func (e *Entries) Skip(place string, why error) {
	e.Skipped = append(e.Skipped, checks.Printable(place+": "+why.Error(), maxReason))
}

// Strict returns an error for the first entry that was skipped, if there is one.
func (e Entries) Strict() error {
	if len(e.Skipped) > 0 {
		return errors.New(e.Skipped[0])
	}
	return nil
}

// checkLength returns an error if there are more entries, good or bad, than a source may list.
func (e Entries) checkLength() error {
	if len(e.List)+len(e.Skipped) > model.MaxMembers {
		return errTooManyEntries
	}
	return nil
}

// hostName matches a name whose last label begins with a letter, so that a mistyped address is not one.
var hostName = regexp.MustCompile(`^([\w-]+\.)*[A-Za-z][\w-]*\.?$`)

// ParseEntry returns an entry of weight 1 for an address or a host name, with a port or without one.
func ParseEntry(text string) (Entry, error) {
	e := Entry{Member: engine.Member{Weight: 1}}
	if addr, err := ParseAddr(text); err == nil {
		e.Addr = addr
		return e, nil
	}
	text = strings.TrimSpace(text)
	host, digits, err := net.SplitHostPort(text)
	if err != nil {
		host, digits = text, "0"
	}
	port, badPort := strconv.ParseUint(digits, 10, 16)
	if _, badName := dns.NewName(host); badPort != nil || badName != nil || !hostName.MatchString(host) {
		return e, fmt.Errorf(`want an address such as "192.168.0.1:80", "[2001:db8::1]:80" or "web1.example.org:80", or one without a port, got %.60q`, text)
	}
	e.Host = host
	e.SetPort(uint16(port))
	return e, nil
}

// SetPort replaces the port.
func (e *Entry) SetPort(port uint16) { e.Addr = netip.AddrPortFrom(e.Addr.Addr(), port) }

// ParseAddr parses an address with a port, or without one. Port 0 is the port of the virtual
// server.
func ParseAddr(text string) (netip.AddrPort, error) {
	text = strings.TrimSpace(text)
	addr, err := netip.ParseAddrPort(text)
	if err != nil {
		var ip netip.Addr
		ip, err = netip.ParseAddr(text)
		addr = netip.AddrPortFrom(ip, 0)
	}
	if err != nil || addr.Addr().Zone() != "" {
		return netip.AddrPort{}, fmt.Errorf(`want an address such as "192.168.0.1:80", "[2001:db8::1]:80" or one without a port, got %q: names are not resolved here, but by source.dns`, text)
	}
	return netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port()), nil
}

// ParseState parses the state of an entry. Without one, or with "active", the server may be in rotation.
func ParseState(text string) (engine.MarkKind, error) {
	switch kind := engine.MarkKind(strings.ToLower(text)); kind {
	case "", "active":
		return "", nil
	case engine.MarkDrain, engine.MarkMaintenance:
		return kind, nil
	}
	return "", fmt.Errorf(`want "active", "drain" or "maintenance", got %.20q`, text)
}

// ParseTags parses the tags of an entry, as JSON decodes them: an object of strings, numbers and booleans, or a
// list of names, each of which gets the value true.
func ParseTags(value any) (model.Tags, error) {
	values := map[string]any{}
	switch v := value.(type) {
	case nil:
	case []any:
		for _, item := range v {
			name, ok := item.(string)
			if !ok {
				return "", fmt.Errorf("want names in a list, got %s", show(item))
			}
			values[name] = true
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) { // so that the error is the same in each run
			switch item := v[name]; item.(type) {
			case nil:
			case string, bool, int, int64, uint64, float64:
				values[name] = item
			default:
				return "", fmt.Errorf("%.60q: want a string, a number or a boolean, got %s", name, show(item))
			}
		}
	default:
		return "", fmt.Errorf("want values by name, or a list of names, got %s", show(value))
	}
	tags, err := model.NewTags(values)
	if len(tags) > maxTagBytes {
		return "", fmt.Errorf("more than %d bytes", maxTagBytes)
	}
	return tags, err
}

// show describes a value of a list in a few words, however large it is.
func show(value any) string {
	switch v := value.(type) {
	case nil:
		return "null"
	case []any:
		return "a list"
	case map[string]any:
		return "an object"
	case string:
		return fmt.Sprintf("%.60q", v)
	}
	return fmt.Sprint(value)
}
