package args

import "testing"

func TestAdviceForAnUnknownField(t *testing.T) {
	checkFields := []string{"every", "rise", "fall"}
	serviceFields := []string{"check", "scheduler"}
	tests := []struct {
		name   string
		field  string
		known  []string
		advice string
		fits   bool
	}{
		{"a keyword for this table", "interval", checkFields, writeEvery, true},
		{"a keyword for another table", "interval", serviceFields, writeEvery, false},
		{"a keyword in a table that other tools lack", "interval", []string{"to", "from"}, "", false},
		{"underscores for hyphens", "sh_port", []string{"scheduler_flags"}, `write scheduler_flags = { "sh-port" }`, true},
		{"the meaning that fits, not the first", "ip", []string{"addr"}, `write addr = "192.168.0.9"`, true},
		{"no keyword", "colour", checkFields, "", false},
	}
	for _, test := range tests {
		advice, fits := Advise(test.field, test.known)
		if advice != test.advice {
			t.Errorf("%s: got the advice %q, want %q", test.name, advice, test.advice)
		}
		if fits != test.fits {
			t.Errorf("%s: fits is %v, want %v", test.name, fits, test.fits)
		}
	}
}

func TestAdviceForAnUndefinedGlobal(t *testing.T) {
	adviceByName := map[string]string{
		"lb_algo": `write scheduler = "wrr"`,
		"port":    "", // It is more likely a variable that the author forgot to define.
		"colour":  "",
	}
	for name, want := range adviceByName {
		if got := AdviseName(name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
