package vm

import (
	"strings"

	lua "github.com/yuin/gopher-lua"
)

const (
	maxCaptures  = 32
	maxRecursion = 200  // as LUAI_MAXCCALLS
	stepsPerTest = 4096 // steps between two checks of the task's budget
	none         = -1   // no match

	captureUnfinished = -1
	capturePosition   = -2
)

// A matcher matches a pattern of Lua 5.1. Its time grows with the length of the subject, and
// not with its square or worse, unless the pattern has %b or %1: see failedAt. The task's
// budget ends those.
type matcher struct {
	l        *lua.LState
	src, pat string
	level    int // number of captures so far
	captures [maxCaptures]struct{ start, size int }
	depth    int
	steps    int              // so far
	failed   map[int]failures // by the offset of the *, +, - or ? in the pattern
	backRef  int              // offset of the last %1 to %9 in the pattern, or none
}

func newMatcher(L *lua.LState, src, pat string) *matcher {
	return &matcher{l: L, src: src, pat: pat, backRef: lastBackReference(pat)}
}

// matchAt matches the pattern from p on at s. It returns the end of the match, or none.
func (m *matcher) matchAt(s, p int) int {
	m.level, m.depth = 0, 0
	return m.match(s, p)
}

// step counts the work. It raises an error if the task is over its budget.
func (m *matcher) step() {
	m.steps++
	if m.steps%stepsPerTest == 0 {
		checkBudget(m.l)
	}
}

// chargeSteps counts the steps since the last check of the budget.
func (m *matcher) chargeSteps() { Work(m.l, m.steps%stepsPerTest/4) }

// match is matchAt within a match that has begun.
func (m *matcher) match(s, p int) int {
	m.depth++
	if m.depth > maxRecursion {
		m.l.RaiseError("pattern too complex")
	}
	end := m.items(s, p)
	m.depth--
	return end
}

// items matches the items of the pattern one after the other.
func (m *matcher) items(s, p int) int {
	for p < len(m.pat) {
		m.step()
		switch c := m.pat[p]; {
		case c == '(':
			return m.open(s, p)
		case c == ')':
			return m.close(s, p+1)
		case c == '$' && p+1 == len(m.pat):
			if s == len(m.src) {
				return s
			}
			return none
		case c == '%' && p+1 < len(m.pat) && strings.IndexByte("bf0123456789", m.pat[p+1]) >= 0:
			s, p = m.special(s, p+1)
			if s == none {
				return none
			}
		default:
			ep := m.classEnd(p)
			if ep < len(m.pat) && strings.IndexByte("*+-?", m.pat[ep]) >= 0 {
				return m.repeat(s, p, ep)
			}
			if !m.single(s, p, ep) {
				return none
			}
			s, p = s+1, ep
		}
	}
	return s
}

// special matches %b, %f and %1 to %9. p is at the letter. It returns where to continue in
// the subject and in the pattern.
func (m *matcher) special(s, p int) (int, int) {
	switch c := m.pat[p]; c {
	case 'b':
		return m.balance(s, p+1), p + 3
	case 'f':
		return m.frontier(s, p+1)
	default:
		return m.backReference(s, c), p + 1
	}
}

// balance matches %bxy with p at the x.
func (m *matcher) balance(s, p int) int {
	if p+1 >= len(m.pat) {
		m.l.RaiseError("unbalanced pattern")
	}
	if s >= len(m.src) || m.src[s] != m.pat[p] {
		return none
	}
	open := 1
	for i := s + 1; i < len(m.src); i++ {
		m.step()
		switch m.src[i] {
		case m.pat[p+1]:
			open--
			if open == 0 {
				return i + 1
			}
		case m.pat[p]:
			open++
		}
	}
	return none
}

// frontier matches %f[set] with p at the set.
func (m *matcher) frontier(s, p int) (int, int) {
	if p >= len(m.pat) || m.pat[p] != '[' {
		m.l.RaiseError("missing '[' after '%%f' in pattern")
	}
	ep := m.classEnd(p)
	var before, here byte
	if s > 0 {
		before = m.src[s-1]
	}
	if s < len(m.src) {
		here = m.src[s]
	}
	if m.inSet(before, p, ep-1) || !m.inSet(here, p, ep-1) {
		return none, ep
	}
	return s, ep
}

// backReference matches what an earlier capture matched.
func (m *matcher) backReference(s int, digit byte) int {
	i := int(digit - '1')
	if i < 0 || i >= m.level || m.captures[i].size == captureUnfinished {
		m.l.RaiseError("invalid capture index")
	}
	c := m.captures[i]
	if c.size >= 0 && strings.HasPrefix(m.src[s:], m.src[c.start:c.start+c.size]) {
		return s + c.size
	}
	return none
}

// open begins a capture at the "(" at p.
func (m *matcher) open(s, p int) int {
	if m.level >= maxCaptures {
		m.l.RaiseError("too many captures")
	}
	size := captureUnfinished
	p++
	if p < len(m.pat) && m.pat[p] == ')' {
		size = capturePosition
		p++
	}
	c := &m.captures[m.level]
	c.start, c.size = s, size
	m.level++
	end := m.match(s, p)
	if end == none {
		m.level--
	}
	return end
}

// close ends the innermost open capture.
func (m *matcher) close(s, p int) int {
	for i := m.level - 1; i >= 0; i-- {
		if c := &m.captures[i]; c.size == captureUnfinished {
			c.size = s - c.start
			end := m.match(s, p)
			if end == none {
				c.size = captureUnfinished
			}
			return end
		}
	}
	m.l.RaiseError("invalid pattern capture")
	return none
}

// push pushes the captures of a match from s to e and returns their number. If the pattern
// has none and whole is set, it pushes the whole match.
func (m *matcher) push(s, e int, whole bool) int {
	if m.level == 0 && whole {
		m.l.Push(partOf(m.src, m.src[s:e]))
		return 1
	}
	for i := range m.level {
		m.l.Push(m.capture(i, s, e))
	}
	return m.level
}

// capture returns capture i of a match from s to e. If the pattern has no captures, the
// first is the whole match.
func (m *matcher) capture(i, s, e int) lua.LValue {
	if i >= m.level {
		if i > 0 {
			m.l.RaiseError("invalid capture index")
		}
		return partOf(m.src, m.src[s:e])
	}
	c := m.captures[i]
	switch c.size {
	case capturePosition:
		return lua.LNumber(c.start + 1)
	case captureUnfinished:
		m.l.RaiseError("unfinished capture")
	}
	return partOf(m.src, m.src[c.start:c.start+c.size])
}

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
