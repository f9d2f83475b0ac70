package datapath

import (
	"cmp"
	"maps"
	"slices"

	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// PathRequests are the check paths that a policy needs.
type PathRequests struct {
	paths []CheckPath
	marks []uint32 // firewall marks of its virtual servers, which paths must not use
}

// RequestsOf returns the requests of declared services.
func RequestsOf(services []model.Service) (r PathRequests) {
	for i := range services {
		s := &services[i]
		r.AddService(&s.Spec)
		for j := range s.Servers {
			r.AddServer(&s.Spec, &s.Servers[j])
		}
	}
	return r
}

// AddService adds the firewall mark of a service, if it has one.
func (r *PathRequests) AddService(spec *ipvs.Service) {
	if spec.FWMark != 0 {
		r.marks = append(r.marks, spec.FWMark)
	}
}

// AddServer adds the path to a server of a service, if one of its checks needs it.
func (r *PathRequests) AddServer(spec *ipvs.Service, srv *model.Server) {
	for i := range srv.Checks {
		if srv.Checks[i].ViaService {
			r.paths = append(r.paths, PathTo(spec.ServiceKey, srv.Destination))
			return
		}
	}
}

// wanted returns the requested paths of all policies, sorted, and the firewall marks of their services.
func (p *CheckPaths) wanted() ([]CheckPath, map[uint32]bool) {
	all, declared := map[CheckPath]bool{}, map[uint32]bool{}
	for _, r := range p.requests {
		for _, to := range r.paths {
			all[to] = true
		}
		for _, mark := range r.marks {
			declared[mark] = true
		}
	}
	return slices.SortedFunc(maps.Keys(all), comparePaths), declared
}

func comparePaths(a, b CheckPath) int {
	d, e := a.Dest, b.Dest
	return cmp.Or(cmp.Compare(a.family, b.family), d.Addr.Compare(e.Addr), cmp.Compare(d.Forward, e.Forward),
		cmp.Compare(d.Encapsulation.Type, e.Encapsulation.Type), cmp.Compare(d.Encapsulation.Port, e.Encapsulation.Port),
		cmp.Compare(d.Encapsulation.Flags, e.Encapsulation.Flags))
}

// assign gives each requested path a service: the one it has, or one that the kernel has for it, or one
// with a free mark. A mark that a policy declares belongs to the policy, and so does its service in the
// kernel.
func (p *CheckPaths) assign(wanted []CheckPath, declared map[uint32]bool) {
	maps.DeleteFunc(p.actual, func(key ipvs.ServiceKey, _ ipvs.Entry) bool { return declared[key.FWMark] })
	existing := map[CheckPath]ipvs.ServiceKey{}
	taken := func(mark uint32) bool { return declared[mark] || p.foreignMarks[mark] }
	for key, e := range p.actual {
		if len(e.Destinations) == 1 {
			existing[PathTo(key, e.Destinations[0].Destination)] = key
		}
	}
	before := p.Assigned
	p.Assigned = make(map[CheckPath]ipvs.ServiceKey, len(wanted))
	for _, to := range wanted {
		if key, ok := before[to]; ok && !taken(key.FWMark) {
			p.Assigned[to] = key
		} else if key, ok := existing[to]; ok {
			p.Assigned[to] = key
		}
	}
	p.allocateMarks(wanted, taken)
}

// allocateMarks gives a mark to each requested path that has none. It goes round the range, so that no
// mark is used again soon.
func (p *CheckPaths) allocateMarks(wanted []CheckPath, taken func(uint32) bool) {
	used := map[uint32]bool{}
	for key := range p.actual {
		used[key.FWMark] = true
	}
	for _, key := range p.Assigned {
		used[key.FWMark] = true
	}
	free := int64(p.Marks.Last) - int64(p.Marks.First) + 1
	for _, to := range wanted {
		if _, ok := p.Assigned[to]; ok {
			continue
		}
		for ; free > 0; free-- {
			mark := p.next()
			if !used[mark] && !taken(mark) {
				p.Assigned[to] = ipvs.MarkKey(mark, to.family)
				free--
				break
			}
		}
	}
}

// next returns the mark after the one it returned last.
func (p *CheckPaths) next() uint32 {
	if p.lastMark < p.Marks.First || p.lastMark >= p.Marks.Last {
		p.lastMark = p.Marks.First
	} else {
		p.lastMark++
	}
	return p.lastMark
}

// plan returns the steps from the actual to the declared paths. Those of an earlier process
// stay until all policies have declared theirs.
func (p *CheckPaths) plan() []plan.Step {
	var actual, desired ipvs.Table
	kept := map[ipvs.ServiceKey]bool{}
	for to, key := range p.Assigned {
		desired = append(desired, to.entry(key.FWMark))
		kept[key] = true
	}
	for key, e := range p.actual {
		if kept[key] || p.deleteUnused {
			actual = append(actual, e)
		}
	}
	steps := plan.Plan(actual, desired)
	for i := range steps {
		steps[i].Path = true
	}
	return steps
}

// PreviewPaths returns the steps that create the check paths of configs, with marks of a range, on a
// kernel with the table actual.
func PreviewPaths(actual ipvs.Table, marks FWMarkRange, configs ...config.Config) []plan.Step {
	p := NewPaths(nil, nil, marks)
	p.store(actual)
	for _, c := range configs {
		p.requests[c.Name] = RequestsOf(c.Services)
	}
	p.assign(p.wanted())
	return p.plan()
}
