package draft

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
