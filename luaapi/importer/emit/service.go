package emit

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"luavs/ipvs"
	"luavs/luaapi/lua/compile"
)

// A Service is a virtual server of a plain policy.
type Service struct {
	ipvs.Service
	At      Position
	Name    string  // empty: none
	Remarks Remarks // stand before it
	Checks  Fields  // for servers from sources; nil: those of its first server
	Fields  Fields  // further ones, such as its policy
	Servers []Server
}

// A Server is a real server of a [Service].
type Server struct {
	ipvs.Destination
	At      Position
	Name    string  // empty: none
	Remarks Remarks // stand before it
	Checks  Fields
	Fields  Fields // further ones
}

// Service writes a virtual server. What all of its servers have in common stands once. What the kernel
// would reject gets a note. It is an error if the policy outgrows what LuaVS loads.
func (p *Policy) Service(s Service) error {
	if p.text.Len() > 0 {
		p.Line("", "")
	}
	p.Remarks(s.Remarks)
	p.validate(s)
	if s.FWMark > 0 {
		p.Open("virtual_server {", "")
	} else {
		p.Open("virtual_server "+Quote(s.Addr.String())+" {", "")
	}
	fields, shared := s.fields(), s.shared()
	if shared.Forward != ipvs.NAT {
		fields.Text("forward", shared.Forward.String())
	}
	if len(shared.Checks) > 0 {
		fields.Code("check", shared.Checks.OneOrList())
	}
	for _, field := range append(fields, s.Fields...) {
		p.Entry(field, "")
	}
	seen := map[netip.AddrPort]bool{}
	for _, server := range s.Servers {
		p.Remarks(server.Remarks)
		if seen[server.Addr] {
			p.Note(server.At, Changed, "%v is in this virtual server twice; only the first one is used", server.Addr)
			continue
		}
		seen[server.Addr] = true
		p.server(server, shared, s.Service)
		if p.text.Len() > compile.MaxSize {
			break
		}
	}
	p.Close("")
	return p.checkSize(s.At)
}

func (p *Policy) checkSize(at Position) error {
	if p.text.Len() > compile.MaxSize {
		return fmt.Errorf("%v: the policy would be larger than %d bytes, which LuaVS does not load: import the configuration in parts", at, compile.MaxSize)
	}
	return nil
}

func (p *Policy) validate(s Service) {
	if first, twice := p.services[s.ServiceKey]; twice {
		p.Note(s.At, Impossible, "%v is declared in %v already: keep one of them", s.ServiceKey, first)
	}
	if p.services == nil {
		p.services = map[ipvs.ServiceKey]Position{}
	}
	p.services[s.ServiceKey] = s.At
	if err := s.Validate(); err != nil {
		p.Note(s.At, Impossible, "%v", err)
	} else if !slices.Contains(ipvs.Schedulers(), s.Scheduler) {
		p.Note(s.At, Impossible, "unknown scheduler %q", s.Scheduler)
	}
}

func (s Service) fields() (f Fields) {
	f.Text("name", oneLine(s.Name))
	f.Number("fwmark", int(s.FWMark))
	switch {
	case s.FWMark > 0 && s.Family == ipvs.INET6:
		f.Text("family", s.Family.String())
	case s.FWMark == 0 && s.Protocol != ipvs.TCP:
		f.Text("protocol", s.Protocol.String())
	}
	f.Text("scheduler", s.Scheduler)
	if s.SchedFlags != 0 || s.Scheduler == "sh" || s.Scheduler == "mh" { // these have a flag by default
		f.Code("scheduler_flags", Texts(s.SchedFlags.Names(s.Scheduler)...))
	}
	f.Number("persistence", int(s.Persistence.Seconds()))
	if s.Netmask.Is4() {
		f.Text("persistence_netmask", s.Netmask.String())
	} else {
		ones, _ := net.IPMask(s.Netmask.AsSlice()).Size()
		f.Number("persistence_netmask", ones)
	}
	f.Text("pe", s.PE)
	if s.OnePacket {
		f.Code("one_packet", true)
	}
	return f
}

// shared returns the forwarding method and the checks that the virtual server sets.
func (s Service) shared() (shared Server) {
	if len(s.Servers) > 0 {
		shared = s.Servers[0]
	}
	if s.Checks != nil {
		shared.Checks = s.Checks
	}
	return shared
}

func (p *Policy) server(s, shared Server, of ipvs.Service) {
	validate := s.Validate
	if p.Needs.Proxy {
		validate = s.ValidateForProxy
	}
	if err := validate(of); err != nil {
		p.Note(s.At, Impossible, "%v", err)
	}
	var f Fields
	f.Text("name", oneLine(s.Name))
	if s.Weight != 1 {
		f.Code("weight", s.Weight)
	}
	if s.Forward != shared.Forward {
		f.Text("forward", s.Forward.String())
	}
	if s.Encapsulation != (ipvs.Encapsulation{}) {
		f.Code("tunnel", tunnel(s.Encapsulation))
	}
	f.Number("upper_threshold", int(s.UpperThreshold))
	f.Number("lower_threshold", int(s.LowerThreshold))
	if !slices.Equal(s.Checks, shared.Checks) {
		f.Code("check", s.Checks.OneOrList())
	}
	code := "real_server " + Quote(s.Addr.String())
	f = append(f, s.Fields...)
	if len(f) > 0 {
		code += " " + f.String()
	}
	p.Entry(code, "")
}

func tunnel(e ipvs.Encapsulation) (f Fields) {
	f.Text("type", e.Type.String())
	f.Number("port", int(e.Port))
	f.Text("checksum", map[ipvs.TunnelFlags]string{ipvs.TunnelChecksum: "csum", ipvs.TunnelRemoteChecksum: "remcsum"}[e.Flags])
	return f
}

// InKernel returns a destination as ipvsadm puts it into the kernel: only NAT can change the port.
func InKernel(d ipvs.Destination, of ipvs.ServiceKey) ipvs.Destination {
	if d.Forward != ipvs.NAT && of.FWMark == 0 {
		d.Addr = netip.AddrPortFrom(d.Addr.Addr(), of.Addr.Port())
	}
	return d
}
