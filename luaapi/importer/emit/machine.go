package emit

import (
	"errors"
	"net/netip"
	"slices"
	"strings"
)

// A Machine is what the user tells about the machine that a configuration comes from.
type Machine struct {
	Addresses []netip.Addr            // at which clients reach it
	Env       map[string]string       // of the program that reads the configuration
	hosts     map[string][]netip.Addr // by hostKey
}

// AddAddress adds an IP to m.Addresses.
func (m *Machine) AddAddress(text string) error {
	ip, err := hostIP(text)
	if err == nil && !slices.Contains(m.Addresses, ip) {
		m.Addresses = append(m.Addresses, ip)
	}
	return err
}

// AddHost adds the address of a host name, given as NAME=IP.
func (m *Machine) AddHost(text string) error {
	name, address, _ := strings.Cut(text, "=")
	ip, err := hostIP(address)
	if name == "" || err != nil {
		return errors.New("expected a host name and its address, such as db1=192.168.0.1")
	}
	if m.hosts == nil {
		m.hosts = map[string][]netip.Addr{}
	}
	m.hosts[hostKey(name)] = append(m.Host(name), ip)
	return nil
}

// AddEnv adds a variable, given as NAME=VALUE, to m.Env.
func (m *Machine) AddEnv(text string) error {
	name, value, ok := strings.Cut(text, "=")
	if name == "" || !ok {
		return errors.New("expected a variable and its value, such as PORT=5432")
	}
	if m.Env == nil {
		m.Env = map[string]string{}
	}
	m.Env[name] = value
	return nil
}

// Host returns the addresses that [Machine.AddHost] has for a name.
func (m *Machine) Host(name string) []netip.Addr { return m.hosts[hostKey(name)] }

func hostKey(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }

func hostIP(text string) (netip.Addr, error) {
	ip, err := netip.ParseAddr(strings.Trim(text, "[]"))
	ip = ip.Unmap()
	if err != nil || ip.Zone() != "" || ip.IsUnspecified() {
		return netip.Addr{}, errors.New("expected one IP address without a port, such as 10.0.0.1 or 2001:db8::1")
	}
	return ip, nil
}
