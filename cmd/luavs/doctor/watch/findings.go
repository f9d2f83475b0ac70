package watch

import (
	"fmt"
	"slices"

	"luavs/cmd/luavs/doctor"
)

// maxAlike is how many findings of one name and severity the status lists.
const maxAlike = 10

// bounded summarises merged findings beyond maxAlike in one that has all their virtual servers.
func bounded(findings []doctor.Finding) (all []doctor.Finding) {
	for len(findings) > 0 {
		first, alike := findings[0], 1
		for alike < len(findings) && isAlike(findings[alike], first) {
			alike++
		}
		all = append(all, findings[:min(alike, maxAlike)]...)
		if alike > maxAlike {
			all = append(all, summarise(findings[maxAlike:alike]))
		}
		findings = findings[alike:]
	}
	return all
}

func isAlike(a, b doctor.Finding) bool {
	return a.Name == b.Name && a.Severity == b.Severity && a.Suspected == b.Suspected
}

func summarise(alike []doctor.Finding) doctor.Finding {
	var services []string
	for _, f := range alike {
		services = append(services, f.Services...)
	}
	slices.Sort(services)
	return doctor.Finding{
		Name: alike[0].Name, Severity: alike[0].Severity, Effect: alike[0].Effect, Services: slices.Compact(services),
		Evidence:  fmt.Sprintf("%d more of this kind", len(alike)),
		Suspected: alike[0].Suspected,
		Advice:    "They are listed once the others are fixed.",
	}
}

// problemNames returns the names of the problems among merged findings, each once.
func problemNames(findings []doctor.Finding) (names []doctor.Name) {
	for _, f := range findings {
		if f.IsProblem() {
			names = append(names, f.Name)
		}
	}
	return slices.Compact(names)
}
