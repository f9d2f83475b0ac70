package reload

// A reload that an operator asks for also replaces the policies that have not changed. That gains little, so it must
// not cost them their work: it waits until a poll finds them idle.

// postponeBusy takes the policies out of the draft that would replace a busy one of the same text.
func (s *Set) postponeBusy(d *draft) {
	for file := range d.loaded {
		active := s.active[file]
		if active == nil || !active.IsBusy() || !active.isCurrent(d.texts[file]) {
			continue
		}
		if !active.postponed {
			s.log.Info("policy is unchanged and has unfinished work; reloading it afterwards", "policy", file)
		}
		active.postponed = true
		delete(d.loaded, file)
	}
}

// owesReload reports whether a postponed reload can be made now.
func (p *Policy) owesReload() bool { return p.postponed && !p.IsBusy() }
