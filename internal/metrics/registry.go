package metrics

import (
	"container/list"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// Limits of the metrics of policies.
const (
	MaxNames  = 100  // metrics of one policy
	MaxSeries = 1000 // time series of one policy
	MaxLabels = 10   // labels of one time series
	MaxValue  = 256  // bytes of a label value, and of a name
	MaxHelp   = 1024 // bytes of a help text
)

// idleTime is how long a series of a counter is in use after its last update.
const idleTime = time.Hour

// reserved is the prefix of the metrics of the daemon itself.
const reserved = "luavs_"

// policyLabel is the label with the name of the policy, which each time series has.
const policyLabel = "policy"

// A Registry has the metrics of all policies. They keep their values when a policy is reloaded.
type Registry struct {
	mu       sync.Mutex
	families map[string]*family
	names    map[string]map[string]bool // declared metrics, by policy
	series   map[string]seriesByMetric  // by policy
}

// seriesByMetric lists each *series of one policy under the name of its metric, the least recently updated first.
type seriesByMetric map[string]*list.List

func (m seriesByMetric) isFull() bool {
	total := 0
	for _, byAge := range m {
		total += byAge.Len()
	}
	return total >= MaxSeries
}

// replacedBy returns the series that must make room for a new one of a family, or nil if the new one must wait.
//
// A metric takes room from another only if that evens out their sizes. Otherwise it replaces its own oldest series. A
// counter keeps that while it is in use, because counters that are updated in turn would all keep resetting each other.
func (m seriesByMetric) replacedBy(f *family) *series {
	largest := slices.MaxFunc(slices.Collect(maps.Values(m)), func(a, b *list.List) int { return a.Len() - b.Len() })
	own := m[f.Name]
	if own.Len()+1 < largest.Len() {
		return largest.Front().Value.(*series)
	}
	oldest := own.Front().Value.(*series)
	if f.Kind == Counter && time.Since(oldest.updatedAt) < idleTime {
		return nil
	}
	return oldest
}

// A family has all time series of one name, of all policies.
type family struct {
	Family
	values map[string]*series // by policy and labels
}

// series is one time series.
type series struct {
	policy    string
	family    *family
	place     *list.Element // in Registry.series
	updatedAt time.Time
	Sample
}

// NewRegistry returns a registry without metrics.
func NewRegistry() *Registry {
	return &Registry{families: map[string]*family{}, names: map[string]map[string]bool{}, series: map[string]seriesByMetric{}}
}

// A Metric is a metric that a policy has declared.
type Metric struct {
	registry           *Registry
	policy, name, help string
	kind               Kind

	// For Retract:
	isNew      bool // the policy did not have the name
	formerHelp string
}

// Declare declares a metric of a policy. It returns an error if the name is invalid or used with
// another kind, or if the policy has [MaxNames] metrics.
func (r *Registry) Declare(policy, name, help string, kind Kind) (*Metric, error) {
	switch {
	case !isValidName(name, true):
		return nil, fmt.Errorf(`want a name of letters, digits and _ such as "shop_orders_total", got %.60q`, name)
	case strings.HasPrefix(name, reserved):
		return nil, fmt.Errorf("names that begin with %s are reserved for LuaVS, got %q", reserved, name)
	case len(help) > MaxHelp:
		return nil, fmt.Errorf("the help of %s is longer than %d bytes", name, MaxHelp)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	m := &Metric{registry: r, policy: policy, name: name, help: help, kind: kind, isNew: !r.names[policy][name]}
	if f := r.families[name]; f != nil {
		m.formerHelp = f.Help
	}
	_, err := m.family()
	return m, err
}

// Retract undoes the declaration of a metric whose value was never changed.
func (m *Metric) Retract() {
	r := m.registry
	r.mu.Lock()
	defer r.mu.Unlock()
	if m.isNew {
		delete(r.names[m.policy], m.name)
	}
	f := r.families[m.name]
	switch {
	case f == nil:
	case len(f.values) == 0 && !r.isDeclared(m.name):
		delete(r.families, m.name)
	case m.help != "" && f.Help == m.help:
		f.Help = m.formerHelp
	}
}

// isDeclared reports whether any policy has a metric. The caller must hold the lock.
func (r *Registry) isDeclared(name string) bool {
	for _, names := range r.names {
		if names[name] {
			return true
		}
	}
	return false
}

// family returns the family of the metric, and creates it if necessary. The caller must hold the
// lock of the registry.
func (m *Metric) family() (*family, error) {
	r := m.registry
	f := r.families[m.name]
	if f != nil && f.Kind != m.kind {
		return nil, fmt.Errorf("%s is already a %s, here or in another policy", m.name, f.Kind)
	}
	if r.names[m.policy] == nil {
		r.names[m.policy] = map[string]bool{}
	}
	if names := r.names[m.policy]; !names[m.name] {
		if len(names) >= MaxNames {
			return nil, fmt.Errorf("this policy has %d metrics, which is the limit", MaxNames)
		}
		names[m.name] = true
	}
	if f == nil {
		f = &family{Family: Family{Name: m.name, Kind: m.kind}, values: map[string]*series{}}
		r.families[m.name] = f
	}
	if m.help != "" {
		f.Help = m.help
	}
	return f, nil
}

// Change sets the value for these labels to what change returns for the current value, which is 0
// at first. If the policy has [MaxSeries] time series, a new one replaces the least recently updated
// of its largest metric. If that is this counter, and all its series are in use, nothing changes. It returns an
// error if a label is invalid.
func (m *Metric) Change(labels []Label, change func(float64) float64) error {
	labels, err := m.seriesLabels(labels)
	if err != nil {
		return err
	}
	r := m.registry
	r.mu.Lock()
	defer r.mu.Unlock()
	f, err := m.family()
	if err != nil {
		return err
	}
	key := labelText(labels)
	s := f.values[key]
	if s == nil {
		s = &series{policy: m.policy, family: f, Sample: Sample{Labels: labels}}
		isAdded := r.add(key, s)
		if !isAdded {
			return nil
		}
	}
	s.updatedAt = time.Now()
	r.series[m.policy][m.name].MoveToBack(s.place)
	s.Value = change(s.Value)
	return nil
}

// Delete removes the time series with exactly these labels, if there is one. It returns an error if a label is invalid.
func (m *Metric) Delete(labels []Label) error {
	labels, err := m.seriesLabels(labels)
	if err != nil {
		return err
	}
	r, key := m.registry, labelText(labels)
	r.mu.Lock()
	defer r.mu.Unlock()
	if f := r.families[m.name]; f != nil && f.values[key] != nil {
		r.remove(f.values[key])
	}
	return nil
}

// add adds a time series, and returns false if it cannot make room for it. The caller must hold the lock.
func (r *Registry) add(key string, s *series) bool {
	if r.series[s.policy] == nil {
		r.series[s.policy] = seriesByMetric{}
	}
	byMetric := r.series[s.policy]
	if byMetric[s.family.Name] == nil {
		byMetric[s.family.Name] = list.New()
	}
	if byMetric.isFull() {
		replaced := byMetric.replacedBy(s.family)
		if replaced == nil {
			return false
		}
		r.remove(replaced)
	}
	s.place = byMetric[s.family.Name].PushBack(s)
	s.family.values[key] = s
	return true
}

// remove removes a time series. The caller must hold the lock.
func (r *Registry) remove(s *series) {
	r.series[s.policy][s.family.Name].Remove(s.place)
	delete(s.family.values, labelText(s.Labels))
}

// Hint returns advice for a policy that has [MaxSeries] time series, and "" for any other.
func (r *Registry) Hint(policy string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.series[policy].isFull() {
		return ""
	}
	return fmt.Sprintf("the policy's metrics are at their limit of %d time series, so new ones replace old ones "+
		"or are left out; remove old ones with delete(labels), or use fewer label values", MaxSeries)
}

// seriesLabels returns all labels of a time series: that of the policy, and then the given ones by name.
func (m *Metric) seriesLabels(given []Label) ([]Label, error) {
	labels := slices.SortedFunc(slices.Values(given), func(a, b Label) int { return strings.Compare(a.Name, b.Name) })
	if err := validate(labels); err != nil {
		return nil, err
	}
	return append([]Label{{policyLabel, m.policy}}, labels...), nil
}

// validate returns an error for invalid labels.
func validate(labels []Label) error {
	if len(labels) > MaxLabels {
		return fmt.Errorf("%d labels: want at most %d", len(labels), MaxLabels)
	}
	for _, l := range labels {
		switch {
		case !isValidName(l.Name, false) || strings.HasPrefix(l.Name, "__") || l.Name == policyLabel:
			return fmt.Errorf("label %.60q: want a name of letters, digits and _ other than %q", l.Name, policyLabel)
		case len(l.Value) > MaxValue:
			return fmt.Errorf("label %s: a value of %d bytes: want at most %d", l.Name, len(l.Value), MaxValue)
		}
	}
	return nil
}

var metricName = regexp.MustCompile(`^[a-zA-Z_:][a-zA-Z0-9_:]*$`)

// isValidName reports whether Prometheus accepts a name. Names of labels have no colon.
func isValidName(name string, colon bool) bool {
	hasStrayColon := !colon && strings.Contains(name, ":")
	return len(name) <= MaxValue && metricName.MatchString(name) && !hasStrayColon
}

// Forget removes the metrics of a policy.
func (r *Registry) Forget(policy string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.series, policy)
	delete(r.names, policy)
	for name, f := range r.families {
		maps.DeleteFunc(f.values, func(_ string, s *series) bool { return s.policy == policy })
		if len(f.values) == 0 {
			delete(r.families, name)
		}
	}
}

// Families returns copies of all metrics, sorted by name and labels.
func (r *Registry) Families() []Family {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []Family
	for _, name := range slices.Sorted(maps.Keys(r.families)) {
		f := r.families[name]
		copied := f.Family
		for _, key := range slices.Sorted(maps.Keys(f.values)) {
			copied.Samples = append(copied.Samples, f.values[key].Sample)
		}
		all = append(all, copied)
	}
	return all
}
