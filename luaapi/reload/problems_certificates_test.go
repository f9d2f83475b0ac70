package reload

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/checktest"
)

// These tests run in real time, because a simulated policy reads no credential files.

const day = 24 * time.Hour

// httpsCheck is a policy that uses the table tls.
const httpsCheck = `virtual_server "10.0.0.1:80" { check = check.https(tls) }`

// withCertificate returns a setup whose policy has the table tls, with the files used.crt and used.key. They are valid
// for 90 days from a time. The returned folder also has renewed.crt and renewed.key.
func withCertificate(t *testing.T, from time.Time, policy string) (setup, *folder) {
	f := newFolder(t, nil)
	authority := checktest.NewAuthority(t)
	template := checktest.CertificateFor("a", from, from.Add(90*day))
	authority.Issue(t, f.dir, "used", template, false)
	authority.Issue(t, f.dir, "renewed", template, false)
	table := fmt.Sprintf("local tls = { certificate = %q, key = %q }\n", f.path("used.crt"), f.path("used.key"))
	return oneFile.with(files{"web.lua": table + policy}), f
}

func TestAFailedRenewalIsReported(t *testing.T) {
	const closedPort = `"https://127.0.0.1:1"`
	for name, policy := range map[string]string{
		"check":    httpsCheck + ` print "used"`,
		"notifier": `tls.url = ` + closedPort + ` notify.webhook(tls) print "used"`,
		"call":     `on("start", function() http.get(` + closedPort + `, tls) print "used" end)`,
	} {
		t.Run(name, func(t *testing.T) {
			s, certificates := withCertificate(t, time.Now(), policy)
			s.configure = neverPoll
			b := s.run(t)
			b.awaitLogged("msg=used")
			problemsAfter := func(polls int) []string {
				for range polls {
					b.inRun(b.set.poll)
				}
				return problem.EvidenceOf(b.set.OpenProblems(time.Now()), problem.TLSFilesInvalid)
			}
			used := certificates.path("used")
			mismatch := used + ".crt and " + used + ".key: certificate: tls: private key does not match public key"

			certificates.rename("renewed.crt", "used.crt")
			expect(t, "problems during the renewal", problemsAfter(1), nil)
			if got := problemsAfter(2); len(got) != 1 || !strings.HasSuffix(got[0], mismatch) {
				t.Errorf("got the problems %q, want %q", got, mismatch)
			}
			b.expectLogged("TLS files can be used again", 0)

			certificates.rename("renewed.key", "used.key")
			expect(t, "problems after the renewal", problemsAfter(2), nil)
			b.expectLogged(mismatch, 1)
			b.expectLogged("TLS files can be used again", 1)
		})
	}
}

func TestTLSFilesThatFailInANewWayAreNotRepaired(t *testing.T) {
	var report certificateReport
	report.update([]string{"missing"}, discardLog)
	report.update([]string{"missing"}, discardLog)

	report.update([]string{"mismatch"}, discardLog)
	expect(t, "problems after one poll", report.current(), []string{"missing"})

	report.update([]string{"mismatch"}, discardLog)
	expect(t, "problems after two polls", report.current(), []string{"mismatch"})
}

func TestTLSFilesThatNeverFailedAreNotReportedAsRepaired(t *testing.T) {
	var logged strings.Builder
	var report certificateReport

	report.update(nil, slog.New(slog.NewTextHandler(&logged, nil)))

	expect(t, "log", logged.String(), "")
}

func TestARefusedReloadOfAnUnchangedPolicyStaysAProblem(t *testing.T) {
	s, certificates := withCertificate(t, time.Now(), httpsCheck)
	b := s.run(t)
	reloadAtAge := func(age time.Duration) error {
		b.inRun(func() { b.set.rejected[b.path("web.lua")].at = time.Now().Add(-age) })
		return b.reloadChanged()
	}
	certificates.rename("renewed.crt", "used.crt")
	expectError(t, b.set.Reload(t.Context()), "does not match")

	for _, age := range []time.Duration{0, retryAfter} {
		expectError(t, reloadAtAge(age), "does not match")
		b.awaitProblems("does not match")
		b.expectLogged("problem fixed", 0)
	}

	certificates.rename("renewed.key", "used.key")
	must(t, reloadAtAge(retryAfter))
	expect(t, "problems with the new key", b.set.Problems(), nil)
	b.expectLogged("problem fixed", 1)
}

func TestAClientCertificateExpires(t *testing.T) {
	now := time.Now()
	s, _ := withCertificate(t, now, httpsCheck)
	b := s.run(t)

	expectProblems(t, b.problemsAt(now.Add(75*day)))
	expectProblems(t, b.problemsAt(now.Add(77*day)), problem.CertificateExpiring)
}

func TestAStartDoesWithoutACredentialFileUnlessAnotherVersionCanRun(t *testing.T) {
	for name, tt := range map[string]struct {
		addition string
		want     []problem.Name
	}{
		"same text":    {"", []problem.Name{problem.PrerequisiteMissing}},
		"changed text": {"-- new", []problem.Name{problem.PolicyRejected, problem.PrerequisiteMissing}},
	} {
		t.Run(name, func(t *testing.T) {
			s, certificates := withCertificate(t, time.Now(), httpsCheck)
			s.savesState = true
			s.configure = neverPoll
			b := s.run(t)
			expect(t, "credential files", len(b.active("web.lua").CredentialFiles()), 2)
			b.stop()
			certificates.remove("used.key")
			b.write("web.lua", s.files["web.lua"]+tt.addition)

			b.start()

			expectProblems(t, b.problemsAt(time.Now()), tt.want...)
		})
	}
}
