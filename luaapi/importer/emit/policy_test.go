package emit

import (
	"strings"
	"testing"
)

// Whatever a configuration has in it, the policy has only the code that the importer wrote.
func TestTextOfOthersStaysText(t *testing.T) {
	p := &Policy{}
	p.Open("t = {", "]] --[[ os.exit()\nos.exit()")
	p.Entry("name "+Quote("a\"b\\c\n\x00\xff]]é"), "\r\nx = 1")
	p.Note(Position{"a\nb", 3}, LeftOut, "one\ntwo")
	p.Note(Position{"a.conf", 4}, Impossible, "quote \" and\nline")
	p.Close("")
	want := `t = {  -- ]] --[[ os.exit().os.exit()
  name "a\"b\\c\n\000\255]]é",  -- x = 1
  -- a.b:3: one.two
  error "a.conf:4: quote \" and.line",
}
`
	if got := p.Text(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if p.Complete() || len(p.Notes) != 2 || strings.Contains(p.Notes[0].String(), "\n") {
		t.Errorf("notes: %q", p.Notes)
	}
}

func TestLongLinesAreBroken(t *testing.T) {
	long := strings.Repeat("x", 60)
	p := &Policy{}
	p.Open("t = {", "")
	p.Entry(`check = f({}, { a = "}, {\"`+long+`", b = { g(1, 2), "`+long+`" } })`, "why")
	p.Line("", long+" "+long)
	p.Close("")
	want := `t = {
  -- why
  check = f({}, {
    a = "}, {\"LONG",
    b = { g(1, 2), "LONG" },
  }),
  -- LONG
  -- LONG
}
`
	if got := strings.ReplaceAll(p.Text(), long, "LONG"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestReportIsRanked(t *testing.T) {
	p := &Policy{}
	p.Advise("next step")
	p.Note(Position{"f", 1}, LeftOut, "log global: left out")
	p.Note(Position{"f", 2}, Changed, "changed")
	p.Note(Position{"f", 3}, LeftOut, "log: left out")
	p.Note(Position{"f", 4}, Impossible, "impossible")
	p.Note(Position{"f", 5}, LeftOut, "daemon: left out")
	p.Note(Position{"f", 6}, LeftOut, "impossible: left out here too")
	p.Needs.Programs("/it's; here")
	p.Needs.User("root")
	p.Needs.User("nobody")
	p.Needs.User("root")
	want := `f:4: impossible [the policy will not load until you decide]
f:2: changed
not imported, because they would have no effect (see the comments in the policy): log global, log, daemon
the policy needs permissions: give luavs the flags '--allow-exec=/it'\''s; here' --exec-user root --exec-user nobody
next step`
	if got := strings.Join(p.Report(), "\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestADirectiveThatPartlyHasAnEffectIsNamedInFull(t *testing.T) {
	p := &Policy{}
	p.Note(Position{"f", 1}, Changed, "timeout server: it differs")
	p.Note(Position{"f", 2}, LeftOut, "timeout connect 1s: left out")

	got := p.Report()[1]

	if want := "not imported, because they would have no effect (see the comments in the policy): timeout connect 1s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheSummaryNamesEachDirectiveOfANote(t *testing.T) {
	p := &Policy{}
	p.Note(Position{"f", 1}, LeftOut, "log, option tcplog, log: left out")

	if got := p.Report()[0]; !strings.HasSuffix(got, ": log, option tcplog") {
		t.Errorf("got %q, want log and option tcplog", got)
	}
}

func TestSimilarNotesAreReportedOnce(t *testing.T) {
	p := &Policy{}
	for line := 1; line <= 203; line++ {
		p.Note(Position{"f", line}, Impossible, "server web%d: it has no port", line)
	}
	p.Note(Position{"f", 204}, Impossible, "bind *: it has no port")
	want := `f:1: server web1: it has no port (and 202 more like it, marked in the policy) [the policy will not load until you decide]
f:204: bind *: it has no port [the policy will not load until you decide]`
	if got := strings.Join(p.Report(), "\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
