package program

import (
	"bytes"
	"slices"
	"strings"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

// A WeightSource says how a program that checks a server can set its weight.
type WeightSource string

// The sources. Only a program that passes sets a weight.
const (
	// NoWeight keeps the weight.
	NoWeight WeightSource = ""

	// ExitWeight is keepalived's misc_dynamic. Exit code 0 keeps the weight, 1 is a
	// fail, and 2 to 255 are a pass with an [check.AddWeight] of the code minus 2 minus
	// the configured weight. So the weight becomes the code minus 2, unless other
	// checks add to it.
	ExitWeight WeightSource = "exit"

	// OutputWeight reads the weight from the first line of stdout: "weight 50" or "50",
	// or a percentage of the configured weight, "weight 50%" or "50%".
	OutputWeight WeightSource = "output"
)

// zeroWeightCode is the exit code for weight 0.
const zeroWeightCode = 2

func (w WeightSource) mistake() error {
	known := []WeightSource{NoWeight, ExitWeight, OutputWeight}
	return check.BadValueUnless(slices.Contains(known, w), "weight_from", w, "want exit or output, or none")
}

// advise adds the weight that the program sets to its result.
func (w WeightSource) advise(r check.Result, out Output, t check.Target) check.Result {
	switch {
	case w == ExitWeight && out.ExitCode >= zeroWeightCode:
		r.Outcome, r.Cause = check.Pass, check.NoCause
		r.Advice = check.Advice{Kind: check.AddWeight, Value: out.ExitCode - zeroWeightCode - t.Weight}
	case w == OutputWeight && r.Outcome == check.Pass:
		line, _, _ := bytes.Cut(bytes.TrimSpace(out.Stdout), []byte("\n"))
		words := strings.TrimSpace(strings.TrimPrefix(string(line), "weight "))
		advice, err := check.ParseAdvice(words)
		if err != nil {
			r.Reason = textfmt.OneLine("no weight in its output: " + err.Error())
			break
		}
		r.Advice = advice
	}
	return r
}
