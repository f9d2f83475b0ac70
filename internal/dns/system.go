package dns

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"regexp"
	"strings"

	miekg "github.com/miekg/dns"
)

const (
	resolvConf = "/etc/resolv.conf" // resolv.conf(5)
	hostsFile  = "/etc/hosts"       // hosts(5)

	maxFile = 16 << 20 // bytes of either

	serverPort = 53
)

// System returns the resolver that /etc/resolv.conf describes.
func System() (Resolver, error) {
	text, err := readFile(resolvConf)
	if err != nil {
		return Resolver{}, fmt.Errorf("find a name server: %w", err)
	}
	r, err := parseResolvConf(text)
	if err != nil {
		return r, fmt.Errorf("read %s: %w", resolvConf, err)
	}
	if len(r.Servers) == 0 {
		return r, fmt.Errorf("%s has no nameserver; add one there, or name one in the policy", resolvConf)
	}
	return r, nil
}

// emptySearch matches a line that glibc ignores, but for which the library drops the domains of earlier lines.
var emptySearch = regexp.MustCompile(`(?m)^\s*(search|domain)\s*$`)

// parseResolvConf parses resolv.conf(5). Without a line "search" or "domain", names are searched in the domain of the
// host name.
func parseResolvConf(text string) (Resolver, error) {
	text = emptySearch.ReplaceAllString(text, "")
	config, err := miekg.ClientConfigFromReader(strings.NewReader(text))
	if err != nil {
		return Resolver{}, err
	}
	if len(config.Search) == 0 {
		host, _ := os.Hostname() // An unknown name has no domain.
		_, domain, _ := strings.Cut(host, ".")
		config.Search = []string{domain}
	}
	r := Resolver{Dots: config.Ndots}
	for _, domain := range config.Search {
		// glibc accepts a leading dot, and systemd-resolved writes "search ." for no domain.
		domain = strings.Trim(domain, ".")
		if domain != "" {
			r.Search = append(r.Search, domain)
		}
	}
	for _, server := range config.Servers {
		if ip, err := netip.ParseAddr(server); err == nil {
			r.Servers = append(r.Servers, netip.AddrPortFrom(ip, serverPort))
		}
	}
	return r, nil
}

// Hosts returns the addresses that /etc/hosts has for a name, in its order.
func Hosts(name string) ([]netip.Addr, error) {
	text, err := readHosts()
	return addressesIn(text, name), err
}

// HostNames returns the names that /etc/hosts has for an address.
func HostNames(ip netip.Addr) ([]string, error) {
	text, err := readHosts()
	return namesIn(text, ip), err
}

// readHosts returns the text of /etc/hosts, which need not exist.
func readHosts() (string, error) {
	text, err := readFile(hostsFile)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return text, err
}

func addressesIn(text, name string) (found []netip.Addr) {
	eachHost(text, func(ip netip.Addr, names []string) {
		for _, n := range names {
			if strings.EqualFold(n, strings.TrimSuffix(name, ".")) {
				found = append(found, ip)
				break
			}
		}
	})
	return found
}

func namesIn(text string, wanted netip.Addr) (found []string) {
	eachHost(text, func(ip netip.Addr, names []string) {
		if ip == wanted.Unmap() {
			found = append(found, names...)
		}
	})
	return found
}

// eachHost calls f for each line of hosts(5) that has an address.
func eachHost(text string, f func(ip netip.Addr, names []string)) {
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) < 2 {
			continue
		}
		if ip, err := netip.ParseAddr(words[0]); err == nil {
			f(ip.Unmap(), words[1:])
		}
	}
}

func readFile(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if err == nil && len(text) > maxFile {
		err = fmt.Errorf("%s: more than %d bytes", path, maxFile)
	}
	return string(text), err
}
