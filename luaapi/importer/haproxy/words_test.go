package haproxy

import (
	"slices"
	"testing"
)

func TestEscapesAndVariablesInWords(t *testing.T) {
	env := environment{"PORTS": "80 443"}
	for text, want := range map[string][]string{
		`a\ b`:            {"a b"},
		`a\`:              {`a\`},
		`\x41`:            {"A"},
		`\xzz`:            {`\xzz`},
		`\d41`:            {`\d41`},
		`\$`:              {`\$`},
		`"\$PORTS"`:       {"$PORTS"},
		`'$PORTS\n'`:      {`$PORTS\n`},
		`"$PORTS"`:        {"80 443"},
		`"${PORTS[*]}"`:   {"80", "443"},
		`"${OTHER-8080}"`: {"8080"},
	} {
		got, _, err := split(text, env)
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q and the error %v, want %q", text, got, err, want)
		}
	}
}
