package datapath

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"syscall"
	"time"

	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// Each path that some policy requests gets a free mark of the range, and a private service in the kernel. A path that no
// policy needs any more is deleted.

// CheckPaths owns the check paths of all policies. The loops declare the paths that they need, and ask
// for their marks; [Engine.Run] calls Resync regularly.
//
// Every service with a mark of the range and the shape of a path counts as its own. Those of an
// earlier process are used where they fit, and deleted at the first resync: by then all
// policies have declared their paths.
type CheckPaths struct {
	Kernel         plan.Kernel // set before the first use
	log            *slog.Logger
	Marks          FWMarkRange   // set before the first use
	ResyncInterval time.Duration // between two readings of the kernel, also by the loops; set before the first use

	mu           sync.Mutex // guards what follows
	requests     map[string]PathRequests
	Assigned     map[CheckPath]ipvs.ServiceKey  // the service of each requested path
	actual       map[ipvs.ServiceKey]ipvs.Entry // what the kernel has of them
	foreignMarks map[uint32]bool                // marks of the range that other programs use
	lastMark     uint32                         // the mark that was assigned last
	isRead       bool                           // the kernel has been read
	deleteUnused bool                           // all policies have declared their paths: delete the others
	rejections   map[ipvs.ServiceKey]error      // what the kernel rejected
	readErr      error                          // why the last reading failed; nil if it did not
	drift        plan.DriftHistory              // drift of the paths
	count        PathStats
}

// PathStats count the changes of check paths in the kernel since the start; see [Check.ViaService].
type PathStats struct {
	Changes  uint64 `json:"kernel_changes"`  // accepted
	Refusals uint64 `json:"kernel_refusals"` // rejected
}

// NewPaths returns an owner of check paths that has none yet.
func NewPaths(kernel plan.Kernel, log *slog.Logger, marks FWMarkRange) *CheckPaths {
	return &CheckPaths{
		Kernel: kernel, log: log, Marks: marks, ResyncInterval: plan.ResyncEvery,
		requests: map[string]PathRequests{}, Assigned: map[CheckPath]ipvs.ServiceKey{}, actual: map[ipvs.ServiceKey]ipvs.Entry{},
		foreignMarks: map[uint32]bool{}, rejections: map[ipvs.ServiceKey]error{},
	}
}

// Declare creates the paths that a policy requests. Those that it requested before and no policy needs
// any more are deleted.
func (p *CheckPaths) Declare(policy string, r PathRequests) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.requests[policy] = r
	if len(r.paths)+len(r.marks) == 0 {
		delete(p.requests, policy)
	}
	p.sync()
}

// Resync reads the private services, and restores those that have drifted.
func (p *CheckPaths) Resync() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.deleteUnused = true
	if !p.isRead || len(p.Assigned)+len(p.actual) > 0 {
		expected := p.held()
		p.compare(expected, p.read(), time.Now())
	}
	p.sync()
}

// Stats returns how many changes were requested from the kernel.
func (p *CheckPaths) Stats() PathStats {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.count
}

// Mark returns the mark whose packets take a path, or an error if the kernel does not have the
// path.
func (p *CheckPaths) Mark(to CheckPath) (uint32, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	key, ok := p.Assigned[to]
	exists := len(p.actual[key].Destinations) == 1
	switch {
	case p.readErr != nil:
		return 0, fmt.Errorf("cannot read the IPVS table: %w", p.readErr)
	case !ok:
		return 0, fmt.Errorf("all firewall marks in %v are in use; choose a larger range with --path-marks", p.Marks)
	case !exists && p.rejections[key] != nil:
		return 0, p.rejections[key]
	case !exists:
		return 0, fmt.Errorf("%v is missing from the kernel; it will be restored within %v", key, p.ResyncInterval)
	}
	return key.FWMark, nil
}

// sync makes the kernel match the declared paths.
func (p *CheckPaths) sync() {
	wanted, declared := p.wanted()
	if len(wanted)+len(p.Assigned)+len(p.actual) == 0 {
		return
	}
	if !p.isRead {
		p.read()
		if !p.isRead {
			return
		}
	}
	p.assign(wanted, declared)
	steps := p.plan()
	if len(steps) == 0 {
		return
	}
	var r plan.ApplyResult
	r.Apply(p.Kernel, steps)
	p.report(r)
	p.read()
}

// read returns what the kernel has: at first the whole table, for paths of an earlier process,
// then only known paths.
func (p *CheckPaths) read() ipvs.Table {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(p.actual)), maps.Values(p.Assigned))
	if !p.isRead {
		keys = nil
	}
	table, err := p.Kernel.Table(keys...)
	p.readErr = err
	if err == nil { // otherwise Mark returns the error to the checks
		p.store(table)
	}
	return table
}

// store stores the services of a reading whose marks are in the range.
func (p *CheckPaths) store(table ipvs.Table) {
	p.isRead = true
	clear(p.actual)
	for _, e := range table {
		switch {
		case !p.Marks.contains(e.FWMark):
		case isPath(e):
			p.actual[e.ServiceKey] = e
		default:
			p.foreignMarks[e.FWMark] = true
		}
	}
}

// report logs the changes, and each rejection once. It notes marks that turn out to be in use by
// another program.
func (p *CheckPaths) report(r plan.ApplyResult) {
	before := p.rejections
	p.rejections = map[ipvs.ServiceKey]error{}
	log := plan.StepLog{Log: p.log}
	defer log.Flush()
	changes, refusals := log.Add(r, p.ResyncInterval, func(step plan.Step, err error) bool {
		key := step.Service.ServiceKey
		if step.Op == ipvs.AddService && errors.Is(err, syscall.EEXIST) {
			p.foreignMarks[key.FWMark] = true
		}
		p.rejections[key] = err
		return before[key] == nil
	})
	p.count.Changes += changes
	p.count.Refusals += refusals
}

// held returns the entries of the requested paths as they were at the last reading, by mark.
func (p *CheckPaths) held() (all ipvs.Table) {
	for _, key := range p.Assigned {
		if e, ok := p.actual[key]; ok {
			all = append(all, e)
		}
	}
	slices.SortFunc(all, func(a, b ipvs.Entry) int { return a.ServiceKey.Compare(b.ServiceKey) })
	return all
}

// compare logs drift: the first path that has changed, and how many others. The caller restores them.
func (p *CheckPaths) compare(expected, found ipvs.Table, now time.Time) {
	if p.readErr != nil {
		return
	}
	actual := plan.ByKey(found)
	var first []plan.Difference
	var changed []ipvs.ServiceKey
	for i := range expected {
		key := expected[i].ServiceKey
		if drift := plan.Differences(&expected[i], actual[key]); len(drift) > 0 {
			if len(changed) == 0 {
				first = drift
			}
			changed = append(changed, key)
		}
	}
	p.drift = p.drift.Record(p.log, textfmt.ShortList(changed, 1, ", ")+", check path", first, now)
}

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
