package emit

import (
	"net/netip"
	"slices"

	"luavs/luaapi/lua/compile"
)

// Monitor writes servers that are checked, but get no traffic. Of what a [Service] and a [Server] have for
// the kernel, it uses only the address of each server.
func (p *Policy) Monitor(s Service) error { return p.monitor("", s) }

// AssignMonitor is [Policy.Monitor], and assigns the monitor to a variable.
func (p *Policy) AssignMonitor(variable string, s Service) error { return p.monitor(variable+" = ", s) }

func (p *Policy) monitor(assignment string, s Service) error {
	if p.text.Len() > 0 {
		p.Line("", "")
	}
	p.Remarks(s.Remarks)
	p.Open(assignment+"monitor "+Quote(oneLine(s.Name))+" {", "")
	shared := s.shared()
	if len(shared.Checks) > 0 {
		p.Entry("check = "+shared.Checks.OneOrList(), "")
	}
	for _, field := range s.Fields {
		p.Entry(field, "")
	}
	seen := map[netip.AddrPort]bool{}
	for _, server := range s.Servers {
		p.Remarks(server.Remarks)
		if seen[server.Addr] || p.text.Len() > compile.MaxSize {
			continue
		}
		seen[server.Addr] = true
		var f Fields
		f.Text("name", oneLine(server.Name))
		if !slices.Equal(server.Checks, shared.Checks) {
			f.Code("check", server.Checks.OneOrList())
		}
		p.Entry("real_server "+Quote(server.Addr.String())+" "+f.String(), "")
	}
	p.Close("")
	return p.checkSize(s.At)
}
