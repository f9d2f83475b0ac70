package cli

import (
	"strings"
	"testing"
)

func helpOf(t *testing.T, args ...string) string {
	t.Helper()
	var out strings.Builder
	if code := Main(args, Env{Out: &out, Err: &out}); code != ExitOK {
		t.Fatalf("%v: exit code %d: %s", args, code, &out)
	}
	return out.String()
}

func TestHelpFits80Columns(t *testing.T) {
	all := helpOf(t, "help")
	for _, g := range groups() {
		for _, c := range g.commands {
			all += helpOf(t, c.name, "-h")
		}
	}
	for line := range strings.SplitSeq(all, "\n") {
		if len(line) > 80 {
			t.Errorf("this line has %d columns: %s", len(line), line)
		}
	}
}

func TestHelpLosesNoWord(t *testing.T) {
	inOneLine := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	overview := inOneLine(helpOf(t, "help"))
	for _, g := range groups() {
		for _, c := range g.commands {
			if !strings.Contains(overview, c.name+" "+c.summary) {
				t.Errorf("the list of commands lacks %s", c.name)
			}
			help := inOneLine(helpOf(t, "help", c.name))
			for _, flag := range c.flags {
				if !strings.Contains(help, inOneLine(flag.String())) {
					t.Errorf("the help of %s lacks %s", c.name, flag)
				}
			}
		}
	}
}

func TestEachSynonymNamesACommandAndIsNone(t *testing.T) {
	for theirs, ours := range synonyms {
		if _, err := findCommand(ours); err != nil {
			t.Errorf("%s: %v", theirs, err)
		}
		if _, err := findCommand(theirs); err == nil {
			t.Errorf("%s is a command", theirs)
		}
	}
}
