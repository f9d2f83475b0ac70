package doctor

import (
	"fmt"
	"slices"
	"testing"
)

func summaries(findings []Finding) (all []string) {
	for _, f := range findings {
		all = append(all, fmt.Sprintf("%s %s %v", f.Severity, f.Name, f.Services))
	}
	return all
}

func TestACauseExplainsGuessesAndSymptoms(t *testing.T) {
	got := summaries(WithoutGuesses([]Finding{
		{Name: NATReturnPath, Severity: Problem, Services: []string{"api", "db", "mail", "web"}},
		{Name: ServerGateway, Severity: Problem, Services: []string{"db", "web"}},
		{Name: SNATUntracked, Severity: Problem, Services: []string{"web"}},
		{Name: SNATUntracked, Severity: Hint, Services: []string{"api"}},
	}))
	want := []string{"problem nat-return-path [api mail]", "problem server-gateway [db]", "problem snat-without-conntrack [web]", "hint snat-without-conntrack [api]"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMergeAndSilence(t *testing.T) {
	of := func(service string, severity Severity, name Name, evidence string) Finding {
		return Finding{Name: name, Severity: severity, Evidence: evidence, Services: []string{service}}
	}
	merged := Merge([]Finding{
		Gap("it", "no access"), of("web", Hint, PathMTU, "1"), of("db", Hint, PathMTU, "2"), of("api", Hint, PathMTU, "1"),
		of("web", Hint, PathMTU, "1"), of("web", Problem, PathMTU, "1"), of("web", Hint, AcceptLocal, "1"),
	})
	want := []string{"problem mtu [web]", "hint accept-local [web]", "hint mtu [api web]", "hint mtu [db]", "unexamined not-examined []"}
	if got := summaries(merged); !slices.Equal(got, want) {
		t.Errorf("merged: got %q, want %q", got, want)
	}
	want = slices.Delete(want, 2, 4)
	if got := summaries(Silence(merged, []Name{PathMTU})); !slices.Equal(got, want) {
		t.Errorf("silenced: got %q, want %q", got, want)
	}
}
