package override

import "slices"

// Inherit replaces the commands with those that the virtual server had at its former address, and returns the keys that
// have changed. The former commands stay, because other directors may still use that address.
func (sc *Service) Inherit(former *Service) (changed []Key) {
	for _, r := range slices.Clone(sc.records) {
		k := KeyOf(r)
		if isActive(r) && former.Get(k) == nil {
			sc.End(k, Author{Why: "it has ended while the virtual server had another address"})
			changed = append(changed, k)
		}
	}
	for _, r := range former.records {
		if !isActive(r) {
			continue
		}
		k := KeyOf(r)
		sc.set(k, r)
		changed = append(changed, k)
		if run := former.runs[k]; run != nil {
			sc.watchRun(k, run)
		}
		// A director that has changed the address earlier may have ended or replaced the command since.
		if others := sc.shared(); others != nil && r.Since.After(others.read(k).at) {
			others.write(k, automatic, messageOf(r))
		}
	}
	return changed
}
