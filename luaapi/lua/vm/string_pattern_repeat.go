package vm

// failures has a bit for each offset of the subject at which a repeated item, with all that
// follows it in the pattern, is known not to match.
type failures []uint64

func (f failures) has(s int) bool { return f != nil && f[s/64]>>(s%64)&1 != 0 }

// rememberAfter is the number of steps after which a matcher remembers failures. Most
// matches end before.
const rememberAfter = 1024

// failedAt remembers that the repetition at ep does not match at any offset of the subject from s
// to end, and returns none. Whatever comes before, it is not tried there again. What a %1 after it
// matches depends on the captures before, so that is not remembered.
func (m *matcher) failedAt(ep, s, end int) int {
	if m.steps < rememberAfter || ep < m.backRef {
		return none
	}
	if m.failed == nil {
		m.failed = map[int]failures{}
	}
	f := m.failed[ep]
	if f == nil {
		f = make(failures, len(m.src)/64+1)
		m.failed[ep] = f
	}
	for ; s <= end; s++ {
		f[s/64] |= 1 << (s % 64)
	}
	return none
}

// lastBackReference returns the offset of the last %1 to %9 in a pattern, or none.
func lastBackReference(pat string) int {
	last := none
	for i := 0; i+1 < len(pat); i++ {
		if pat[i] == '%' {
			i++
			if isDigit(pat[i]) {
				last = i
			}
		}
	}
	return last
}

// repeat matches the item from p to ep with the *, +, - or ? that follows it.
func (m *matcher) repeat(s, p, ep int) int {
	switch m.pat[ep] {
	case '?':
		return m.optional(s, p, ep)
	case '+':
		if !m.single(s, p, ep) {
			return none
		}
		return m.longest(s+1, p, ep)
	case '*':
		return m.longest(s, p, ep)
	default:
		return m.shortest(s, p, ep)
	}
}

func (m *matcher) optional(s, p, ep int) int {
	if m.failed[ep].has(s) {
		return none
	}
	if m.single(s, p, ep) {
		if end := m.match(s+1, ep+1); end != none {
			return end
		}
	}
	if end := m.match(s, ep+1); end != none {
		return end
	}
	return m.failedAt(ep, s, s)
}

func (m *matcher) longest(s, p, ep int) int {
	failed, end := m.failed[ep], s
	for !failed.has(end) && m.single(end, p, ep) {
		m.step()
		end++
	}
	last := end
	if failed.has(end) {
		last--
	}
	for i := last; i >= s; i-- {
		if e := m.match(i, ep+1); e != none {
			return e
		}
	}
	return m.failedAt(ep, s, end)
}

func (m *matcher) shortest(s, p, ep int) int {
	failed, end := m.failed[ep], s
	for ; !failed.has(end); end++ {
		if e := m.match(end, ep+1); e != none {
			return e
		}
		if !m.single(end, p, ep) {
			break
		}
	}
	return m.failedAt(ep, s, end)
}
