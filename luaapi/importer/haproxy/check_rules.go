package haproxy

import "slices"

// httpFlags are arguments of http-check that set an option. Unlike rules, they are always inherited.
const httpFlags = "disable-on-404 send-state"

// httpRules returns the http-check lines that apply to a section. Its own rules, or its own option httpchk,
// replace the rules of its defaults.
func (s *section) httpRules() (found []*line) {
	for inherits := true; s != nil; s = s.defaults {
		hasRules := false
		for _, l := range s.own("http-check") {
			isFlag := among(l.arg(0), httpFlags)
			if isFlag || inherits {
				l.used, found = true, append(found, l)
			}
			hasRules = hasRules || !isFlag
		}
		inherits = inherits && !hasRules && !s.has("option httpchk")
	}
	return found
}

// tcpRules returns the tcp-check lines that apply to a section. Those of its defaults need option tcp-check there.
func (s *section) tcpRules() []*line {
	inherits := s.defaults != nil && s.defaults.last(checkMethods...).name == "option tcp-check"
	if !inherits && !s.has("tcp-check") {
		return nil
	}
	return s.all("tcp-check")
}

// sharesSection reports whether two lines are in the same section, which is s or among its defaults, and whether a is
// the later one.
func (s *section) sharesSection(a, b *line) (shares, isLater bool) {
	for ; s != nil; s = s.defaults {
		i, j := slices.Index(s.lines, a), slices.Index(s.lines, b)
		if i >= 0 && j >= 0 {
			return true, i > j
		}
	}
	return false, false
}
