package problem

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"luavs/ipvs"
)

var (
	noon = time.Date(2026, 10, 7, 12, 0, 0, 0, time.UTC)
	shop = ipvs.ServiceKey{Protocol: ipvs.TCP, Addr: netip.MustParseAddrPort("10.0.0.1:80")}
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
		p.Name = ServerDown
		p.Effect = "fails"
		p.Evidence = "why"

		expect(t, "text", p.Text(), tt.text)
		expect(t, "key of "+tt.text, p.Key(), Key{Name: ServerDown, Owner: tt.owner})
	}
}

func TestAFindingIsASentenceWithoutASubject(t *testing.T) {
	finding := New("mtu", "1400 bytes")
	finding.Effect = "Large packets are lost"

	expect(t, "text", finding.Text(), "Large packets are lost (1400 bytes)")
	expect(t, "severity", finding.Severity, Critical)
}

func TestEachKindHasItsOwnRowWithAnEffectAndAdvice(t *testing.T) {
	for _, kind := range Kinds() {
		expect(t, "row of "+string(kind.Name), kind.Name.Kind(), kind)
		expect(t, string(kind.Name)+" has an effect", kind.Effect != "", true)
		expect(t, string(kind.Name)+" has advice", kind.Advice != "", true)
	}
}

func TestThereIsNoProblemWithoutEvidence(t *testing.T) {
	expect(t, "without evidence", If(JobFailed, ""), nil)
	expect(t, "with evidence", If(JobFailed, "why"), []Problem{New(JobFailed, "why")})
}

func TestOnlyFailedFunctionsCountAsFailures(t *testing.T) {
	problems := []Problem{New(ServerDown, "refused"), New(JobFailed, "timed out")}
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
		problems := ExpiryProblems(KeyExpiring, "key", noon.Add(-tt.lifetime), noon, noon.Add(-tt.left))
		expect(t, name, EvidenceOf(problems, KeyExpiring), tt.want)
	}
}

func TestASilenceCoversOnlyItsNamesOnItsVirtualServer(t *testing.T) {
	silences := Silences{}
	silences.Add("shop", shop, Silence{ServerDown, "mtu"})
	key := shop.String()

	for name, tt := range map[string]struct {
		problem Problem
		want    bool
	}{
		"by key":                 {Problem{Name: ServerDown, Service: key}, true},
		"a finding, by name":     {Problem{Name: "mtu", Services: []string{"mail", "shop"}}, true},
		"another problem":        {Problem{Name: ServerFlapping, Service: key}, false},
		"another virtual server": {Problem{Name: ServerDown, Service: "mail"}, false},
	} {
		expect(t, name, silences.Covers(tt.problem), tt.want)
	}
}

func TestOutagesAndProblemsOfTheDirectorCannotBeSilenced(t *testing.T) {
	for name, want := range map[Name]bool{
		"mtu":           true,
		ServerDown:      true,
		PinFailed:       true,
		PeerDiffers:     true,
		ServiceAffected: false,
		Isolated:        false,
		StateLost:       false,
	} {
		expect(t, string(name), slices.Contains(SilenceableNames(), name), want)
	}
}
