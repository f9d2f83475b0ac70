package model

import (
	"slices"
	"testing"
	"time"
)

func TestAProblemIsDescribedAndIdentifiedByItsSubject(t *testing.T) {
	for _, tt := range []struct {
		problem     Problem
		text, owner string
	}{
		{Problem{}, "the director fails: why", ""},
		{Problem{Policy: "web.lua"}, "web.lua fails: why", "web.lua"},
		{Problem{Policy: "web.lua", VIP: "vrrp web"}, "vrrp web fails: why", "vrrp web"},
		{Problem{Policy: "web.lua", Service: "key", ServiceName: "shop"}, "shop fails: why", "key"},
		{Problem{Service: "key", ServiceName: "shop", Server: "web1"}, "web1 in shop fails: why", "key"},
	} {
		p := tt.problem
		p.Name = ProblemServerDown
		p.Effect = "fails"
		p.Evidence = "why"

		expect(t, "text", p.Text(), tt.text)
		expect(t, "key of "+tt.text, p.Key(), ProblemKey{Name: ProblemServerDown, Owner: tt.owner})
	}
}

func TestAFindingIsASentenceWithoutASubject(t *testing.T) {
	finding := NewProblem("mtu", "1400 bytes")
	finding.Effect = "Large packets are lost"

	expect(t, "text", finding.Text(), "Large packets are lost (1400 bytes)")
	expect(t, "severity", finding.Severity, Critical)
}

func TestEachKindHasItsOwnRowWithAnEffectAndAdvice(t *testing.T) {
	for _, kind := range ProblemKinds() {
		expect(t, "row of "+string(kind.Name), kind.Name.Kind(), kind)
		expect(t, string(kind.Name)+" has an effect", kind.Effect != "", true)
		expect(t, string(kind.Name)+" has advice", kind.Advice != "", true)
	}
}

func TestThereIsNoProblemWithoutEvidence(t *testing.T) {
	expect(t, "without evidence", ProblemIf(ProblemJobFailed, ""), nil)
	expect(t, "with evidence", ProblemIf(ProblemJobFailed, "why"), []Problem{NewProblem(ProblemJobFailed, "why")})
}

func TestOnlyFailedFunctionsCountAsFailures(t *testing.T) {
	problems := []Problem{NewProblem(ProblemServerDown, "refused"), NewProblem(ProblemJobFailed, "timed out")}
	expect(t, "failures", FailuresOf(problems), []string{"timed out"})
}

func TestExpiryIsReportedTwoWeeksOrAFifthOfTheLifetimeAhead(t *testing.T) {
	const day = 24 * time.Hour
	date := noon.Local().Format("2006-01-02 15:04 MST")
	expires := []string{"key expires " + date}
	for name, tt := range map[string]struct {
		lifetime, left time.Duration
		want           []string
	}{
		"long-lived, too early":  {365 * day, 14*day + time.Second, nil},
		"long-lived, two weeks":  {365 * day, 14 * day, expires},
		"short-lived, too early": {5 * day, day + time.Second, nil},
		"short-lived, a fifth":   {5 * day, day, expires},
		"expired":                {5 * day, 0, []string{"key expired " + date}},
	} {
		problems := ExpiryProblems(ProblemKeyExpiring, "key", noon.Add(-tt.lifetime), noon, noon.Add(-tt.left))
		expect(t, name, EvidenceOf(problems, ProblemKeyExpiring), tt.want)
	}
}

func TestASilenceCoversOnlyItsNamesOnItsVirtualServer(t *testing.T) {
	silences := Silences{}
	silences.Add("shop", shop.ServiceKey, Silence{ProblemServerDown, "mtu"})
	key := shop.ServiceKey.String()

	for name, tt := range map[string]struct {
		problem Problem
		want    bool
	}{
		"by key":                 {Problem{Name: ProblemServerDown, Service: key}, true},
		"a finding, by name":     {Problem{Name: "mtu", Services: []string{"mail", "shop"}}, true},
		"another problem":        {Problem{Name: ProblemServerFlapping, Service: key}, false},
		"another virtual server": {Problem{Name: ProblemServerDown, Service: "mail"}, false},
	} {
		expect(t, name, silences.Covers(tt.problem), tt.want)
	}
}

func TestOutagesAndProblemsOfTheDirectorCannotBeSilenced(t *testing.T) {
	for name, want := range map[ProblemName]bool{
		"mtu":                  true,
		ProblemServerDown:      true,
		ProblemPinFailed:       true,
		ProblemPeerDiffers:     true,
		ProblemServiceAffected: false,
		ProblemIsolated:        false,
		ProblemStateLost:       false,
	} {
		expect(t, string(name), slices.Contains(SilenceableNames(), name), want)
	}
}
