package draft

import (
	"fmt"
	"slices"
)

// Advise adds a line to p.Advice.
func (p *Policy) Advise(format string, args ...any) {
	p.Advice = append(p.Advice, oneLine(fmt.Sprintf(format, args...)))
}

// AdvisePrograms says which flags let the policy run programs from these directories as these users. It
// returns the flags, each behind a space.
func (p *Policy) AdvisePrograms(dirs []string, users ...string) (flags string) {
	if len(dirs) == 0 {
		return ""
	}
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(dirs))) {
		flags += " --allow-exec=" + dir
	}
	for _, user := range slices.Compact(slices.Sorted(slices.Values(users))) {
		flags += " --exec-user " + user
	}
	p.Advise("the policy runs programs: give luavs the flags%s", flags)
	return flags
}
