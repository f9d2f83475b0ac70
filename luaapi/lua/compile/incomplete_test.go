package compile

import "testing"

func TestIsIncomplete(t *testing.T) {
	for want, all := range map[bool][]string{
		true:  {"if x then", "for i = 1, 3", "for i = 1, 3 do", "f(function()", "x = {", "1 +", "x = [[a", "--[[", "repeat x()", "repeat x() until", "while f(function() do end end)"},
		false: {"", "x", "for i = 1, 3 do end", "if a then elseif b then else end", "end do", `x = "a`, `"("`, "x -- if", "repeat until x", "return"},
	} {
		for _, code := range all {
			if IsIncomplete(code) != want {
				t.Errorf("IsIncomplete(%q) is not %v", code, want)
			}
		}
	}
}

func TestJoinLinesKeepsTheMeaning(t *testing.T) {
	for code, want := range map[string]bool{"do\nf()\nend": true, "do -- why\nend": false, "s = [[a\nb]]": false} {
		if _, ok := JoinLines(code); ok != want {
			t.Errorf("%q: got %v, want %v", code, ok, want)
		}
	}
}
