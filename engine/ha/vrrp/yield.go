package vrrp

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"luavs/engine/model/history"
)

// A Yield is an operator's command to leave the VIPs to other directors, if one of them can serve. The zero Yield is none.
type Yield struct {
	Since time.Time `json:"since"`
	By    string    `json:"by"`
	Why   string    `json:"why,omitempty"`
}

func (y Yield) isActive() bool { return !y.Since.IsZero() }

// text returns the yield as a reason why the director is ineligible, or "" for the zero Yield.
func (y Yield) text() string {
	if !y.isActive() {
		return ""
	}
	text := "yielded by " + y.By
	if y.Why != "" {
		text += ": " + y.Why
	}
	return text
}

// recallYields returns the saved yields by the name of their spec. It skips unreadable ones.
func recallYields(saver history.Saver) map[string]Yield {
	yields := map[string]Yield{}
	for name, record := range saver.Recall() {
		var y Yield
		if err := json.Unmarshal(record, &y); err == nil {
			yields[name] = y
		}
	}
	return yields
}

// Yield makes the director ineligible for the VIPs with a name and for those of their group, even across restarts.
// The zero Yield ends that, and also [Status.MasterNotRepeated]. It returns an error if there is no such name.
func (s *Set) Yield(name string, y Yield) error {
	all := s.Status()
	named, ok := Find(all, name)
	if !ok {
		return fmt.Errorf("yield: unknown vrrp or announce %q; luavs status lists them", name)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	for _, vip := range all {
		isInGroup := named.Group != "" && vip.Group == named.Group
		if vip.Name != named.Name && !isInGroup {
			continue
		}
		s.setYield(vip.Name, y)
		if d := s.declared[vip.Name]; d != nil && !y.isActive() {
			for _, repeat := range d.listeners() {
				repeat.resume()
			}
		}
	}
	s.updateWorker()
	return nil
}

// setYield sets and saves the yield of a spec. The caller holds the lock.
func (s *Set) setYield(name string, y Yield) {
	s.yields[name] = y
	saveOrDelete(s.Saver, name, y, y.isActive())
}

// moveYields passes each yield to the new name of its vrrp, so that a rename does not make the director eligible.
// It takes all before it sets any, because two may swap their names. The caller holds the lock.
func (s *Set) moveYields(next []Spec) {
	moved := map[string]Yield{}
	for name, d := range s.declared {
		y := s.yields[name]
		if !y.isActive() {
			continue
		}
		i := slices.IndexFunc(next, d.Spec.isSameRouter)
		if i >= 0 && next[i].Name != name {
			moved[next[i].Name] = y
			s.setYield(name, Yield{})
		}
	}
	for name, y := range moved {
		s.setYield(name, y)
	}
}
