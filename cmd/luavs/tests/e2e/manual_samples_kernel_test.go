//go:build kernel

package e2e

import (
	"regexp"
	"strings"
	"testing"

	"luavs/cmd/luavs/terminal"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

// age matches a text such as "for 3h12m", which differs in every run.
var age = regexp.MustCompile(`for (\d+[hms])+`)

// awaitSample waits until a transcript of the manual is true on a host. Its first line is a command, and a line "..."
// stands for any output.
func (d *daemon) awaitSample(host, page, marker string) {
	t := d.l.t
	t.Helper()
	command, sample, _ := strings.Cut(doctest.Snippet(t, page, marker), "\n")
	args := append(strings.Fields(strings.TrimPrefix(command, "$ luavs ")), "--listen", d.socket)
	pattern := strings.ReplaceAll(regexp.QuoteMeta(sample), regexp.QuoteMeta("...\n"), "(?s:.*)")
	want := regexp.MustCompile("^" + age.ReplaceAllLiteralString(pattern, age.String()) + "$")

	servertest.Await(t, func() error {
		// The exit code is no part of a sample.
		got, _ := luavsOn(host, args...).CombinedOutput()
		return servertest.Want(want.Match(got), "docs/%s shows\n%sbut the output is\n%s", page, sample, got)
	})
}

// ageCell matches a time in a table of the status, with the spaces that align it.
var ageCell = regexp.MustCompile(` +(\d+[hms])+\b`)

// awaitScreen waits until luavs status prints a transcript of the manual on a terminal of a host, apart from the times.
func (d *daemon) awaitScreen(host, page, marker string) {
	t := d.l.t
	t.Helper()
	sample := strings.TrimPrefix(doctest.Snippet(t, page, marker), "$ luavs status\n")
	withoutAges := func(text string) string { return ageCell.ReplaceAllString(strings.TrimRight(text, "\n"), " AGE") }

	servertest.Await(t, func() error {
		status := luavsOn(host, "status", "--listen", d.socket)
		status.Env = append(status.Env, terminal.SizeVariable+"=80x24")
		got, err := status.CombinedOutput()
		isAsShown := err == nil && withoutAges(string(got)) == withoutAges(sample)
		return servertest.Want(isAsShown, "docs/%s shows\n%sbut the output is (error: %v)\n%s", page, sample, err, got)
	})
}

func TestExtendedKernelManualShowsRealDiagnosis(t *testing.T) {
	l := newSetupsLab(t)
	l.start("web1")
	l.start("web2")
	l.sh("ip -n director route add default via 10.0.0.9")
	l.sh("ip netns exec director sysctl -w net.ipv4.ip_forward=0")
	d := l.runSetup(`virtual_server "10.0.0.1:80" {
		name = "web", check = check.http {}, real_server "192.168.0.1:80", real_server "192.168.0.2:80",
	}`)

	d.awaitSample("director", "reference/problems.md", "doctor")
	d.awaitSample("director", "reference/problems.md", "server")
}
