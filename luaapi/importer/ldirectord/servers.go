package ldirectord

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"luavs/ipvs"
	"luavs/luaapi/importer/emit"
)

// maxServers bounds the real servers that ranges make.
const maxServers = 100_000

// realServers returns the servers of a line "real = ...".
func (v *virtual) realServers(line *setting) (all []emit.Server, err error) {
	r, err := parseReal(line.value)
	if err != nil {
		return nil, err
	}
	if len(r.skipped) > 0 {
		line.comments.Note(line.at, emit.LeftOut, "%s: ldirectord ignores this part of the line real", strings.Join(r.skipped, " "))
	}
	d := r.Destination
	hosts, port, err := emit.SplitPort(r.address, 0)
	if err != nil {
		return nil, err
	}
	ips, err := v.addresses(hosts, line)
	if err != nil {
		return nil, err
	}
	d.Addr = netip.AddrPortFrom(ips[0], cmp.Or(port, v.key.Addr.Port()))
	d = emit.InKernel(d, v.key)
	if port == 0 && d.Forward == ipvs.NAT && d.Addr.Port() != 0 {
		line.comments.Note(line.at, emit.Changed, "%s has port 0 in the kernel, and port %d in the policy: luavs plan shows this change", hosts, d.Addr.Port())
	}
	request, receive := r.request, r.receive
	if strings.HasPrefix(request, "/") {
		line.comments.Note(line.at, emit.Explained, "real: ldirectord ignores the request of a server, and what to receive, if it begins with /; left out")
		request, receive = "", ""
	}
	checks := v.checks(target{at: line.at, written: port, port: d.Addr.Port(), request: request, receive: receive})
	for _, ip := range ips {
		d.Addr = netip.AddrPortFrom(ip, d.Addr.Port())
		all = append(all, emit.Server{Destination: d, At: line.at, Remarks: line.comments.Take(), Checks: checks})
	}
	if _, err := netip.ParseAddr(strings.Trim(hosts, "[]")); err != nil && !strings.Contains(hosts, "->") {
		all[0].Name = hosts
	}
	return all, nil
}

// addresses returns the IP of a host, or those of a range "FIRST->LAST".
func (v *virtual) addresses(hosts string, line *setting) (all []netip.Addr, err error) {
	from, to, _ := strings.Cut(hosts, "->")
	first, err := v.resolve.IP(from, v.key.Family, line.at, &line.comments)
	if err != nil {
		return nil, err
	}
	last, err := v.resolve.IP(cmp.Or(to, from), v.key.Family, line.at, &line.comments)
	if err != nil {
		return nil, err
	}
	if last.Less(first) || first.Is4() != last.Is4() {
		return nil, errors.New("the range must go from a lower to a higher address of the same family")
	}
	for ip := first; ip.IsValid() && !last.Less(ip); ip = ip.Next() {
		v.made++
		if v.made > maxServers {
			return nil, fmt.Errorf("more than %d real servers", maxServers)
		}
		all = append(all, ip)
	}
	return all, nil
}

func forwardMethod(word string) (ipvs.ForwardMethod, error) {
	method, ok := map[string]ipvs.ForwardMethod{"gate": ipvs.Direct, "masq": ipvs.NAT, "ipip": ipvs.Tunnel}[word]
	if !ok {
		return 0, fmt.Errorf("expected gate, masq or ipip, got %q", word)
	}
	return method, nil
}

// fallback returns the server of a line "fallback = ..." as an item of a decision.
func (v *virtual) fallback(line *setting) (item emit.Fields, err error) {
	words := append(strings.Fields(line.value), "gate")
	if len(words) < 2 || len(words) > 3 {
		return nil, errors.New("expected ADDRESS[:PORT] [gate|masq|ipip]")
	}
	var d ipvs.Destination
	d.Forward, err = forwardMethod(words[1])
	if err != nil {
		return nil, err
	}
	d.Addr, err = v.resolve.Address(words[0], v.key.Family, v.key.Addr.Port(), line.at, &v.remarks)
	if err != nil {
		return nil, err
	}
	item = emit.Texts(emit.InKernel(d, v.key).Addr.String())
	item.Text("forward", d.Forward.String())
	return item, nil
}
