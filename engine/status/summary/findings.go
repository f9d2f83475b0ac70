package summary

import (
	"slices"

	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/phrase"
)

// maxFindings is how many findings a summary has.
const maxFindings = 5

// diagnosedProblems returns the first findings that affect clients.
func diagnosedProblems(s status.Status) []status.Finding {
	problems := slices.DeleteFunc(slices.Clone(s.Findings), func(f status.Finding) bool { return !f.IsProblem() })
	return problems[:min(maxFindings, len(problems))]
}

// HintLines returns one line for each kind of hint among sorted findings.
func HintLines(findings []status.Finding) (lines []string) {
	isShownAsProblem := func(f status.Finding) bool { return f.IsProblem() || f.Suspected }
	hints := slices.DeleteFunc(slices.Clone(findings), isShownAsProblem)
	for _, f := range slices.CompactFunc(hints, func(a, b status.Finding) bool { return a.Name == b.Name }) {
		lines = append(lines, "HINT "+string(f.Name)+": "+f.Evidence+"; see luavs doctor")
	}
	return lines
}

// AffectedText says whose clients a finding affects, as in "Clients of shop are affected".
func AffectedText(services []string) string {
	if len(services) == 0 {
		return "Clients are affected"
	}
	return "Clients of " + history.List(services, len(services)) + " are affected"
}

func findingsAmong(all []problem.Problem) []problem.Problem {
	return slices.DeleteFunc(slices.Clone(all), func(p problem.Problem) bool { return !p.Name.Kind().IsFinding })
}

// affectedBy returns the virtual servers that some findings affect, and none if one of them is about the whole host.
func affectedBy(findings []problem.Problem) (services []string) {
	for _, p := range findings {
		if len(p.Services) == 0 {
			return nil
		}
		services = append(services, p.Services...)
	}
	return phrase.Distinct(services)
}

// findingsText explains the first of some findings, and names the other kinds.
func findingsText(findings []problem.Problem) string {
	first := findings[0]
	var others []string
	for _, p := range findings {
		if p.Name != first.Name {
			others = append(others, string(p.Name))
		}
	}
	if len(others) == 0 {
		return first.Text()
	}
	return first.Text() + "; also found: " + distinctList(others)
}

// Remedy returns what to do about a problem, in one line.
func Remedy(p problem.Problem) string {
	return status.Finding{Fix: p.Fix, FixOn: p.FixOn, Advice: p.Advice}.Remedy()
}
