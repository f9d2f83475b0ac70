package terminal

import (
	"context"
	"errors"
	"strings"
	"testing"
)

func TestTabCompletesAsFarAsAllNamesAgree(t *testing.T) {
	names := map[string][]string{"se": {"server", "services"}, "serv": {"server", "services"}, "rs:dr": {"drain"}}
	complete := func(_ context.Context, path string) ([]string, error) {
		if path == "fails" {
			return nil, errors.New("no policy")
		}
		return names[path], nil
	}
	// A bar stands for the cursor.
	for _, tt := range []struct{ typed, want, wantPrinted string }{
		{"print(rs:dr|)", "print(rs:drain|)", ""},
		{"se|", "serv|", ""},
		{"serv|", "serv|", "server  services"},
		{"unknown|", "unknown|", ""},
		{" |end", "  |end", ""},
		{"f().se|", "f().se|", ""},
		{"fails|", "fails|", "error: no policy"},
	} {
		var out strings.Builder
		s := &session{Language: Language{Complete: complete}, out: &out}
		s.resetEditor()
		before, after, _ := strings.Cut(tt.typed, "|")

		line, cursor, _ := s.onKey(before+after, len(before), '\t')

		got := line[:cursor] + "|" + line[cursor:]
		printed := strings.TrimSpace(out.String())
		if got != tt.want || printed != tt.wantPrinted {
			t.Errorf("%q: got %q and the output %q, want %q and %q", tt.typed, got, printed, tt.want, tt.wantPrinted)
		}
	}
}
