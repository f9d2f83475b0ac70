package datapath

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"syscall"
	"time"

	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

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
