package cli

import (
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"luavs/engine/status"
	"luavs/engine/status/assess"
)

func TestThePluginIgnoresFindingsOfOtherVirtualServers(t *testing.T) {
	for _, c := range []struct {
		affected []string
		want     string
	}{
		{[]string{"mail"}, "All is well"},
		{[]string{"mail", "web"}, "Clients of web are affected"},
		{[]string{"tcp 10.0.0.1:80"}, "Clients of tcp 10.0.0.1:80 are affected"},
		{nil, "Clients are affected"},
	} {
		web := status.ServiceStatus{Name: "web", Service: "tcp 10.0.0.1:80", Settled: true, Monitor: true}
		selected := status.Status{
			Policies: []status.PolicyStatus{{Name: "web.lua", Services: []status.ServiceStatus{web}}},
			Findings: []status.Finding{{Name: "vip-missing", Severity: status.SeverityProblem, Services: c.affected}},
		}
		selected.Open = assess.DirectorProblems(selected)
		if got := healthOf(withOwnProblems(selected)).Title; got != c.want {
			t.Errorf("a finding about %v: got %q, want %q", c.affected, got, c.want)
		}
	}
}

func TestThePluginCoversWhatANameFitsBest(t *testing.T) {
	services := []status.ServiceStatus{
		{Name: "api", Service: "tcp 10.0.0.1:80", Servers: []status.ServerStatus{{Name: "app1"}}},
		{Name: "api-staging", Service: "tcp 10.0.0.1:8080", Servers: []status.ServerStatus{{Name: "app10"}, {Name: "api"}}},
		{Name: "shop", Service: "tcp 10.0.0.10:80", Problem: "the api backend is slow"},
		{Name: "mail", Service: "tcp [2001:db8::1]:25", Servers: []status.ServerStatus{{Addr: "[2001:db8::a]:25"}}},
	}
	for name, want := range map[string][]string{
		"2001:db8:0::1": {"mail"},
		"2001:db8:0::A": {"mail"},

		"api":         {"api"},
		"API":         {"api"},
		"10.0.0.1:80": {"api"},
		"10.0.0.1":    {"api", "api-staging"},
		"app1":        {"api"},
		"ap":          {"api", "api-staging"},
		"slow":        nil,
	} {
		found, err := onlyNamed(status.Status{Policies: []status.PolicyStatus{{Services: slices.Clone(services)}}}, name)

		var got []string
		if err == nil {
			for _, s := range found.Policies[0].Services {
				got = append(got, s.Name)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q and the error %v, want %q", name, got, err, want)
		}
	}
}

// wantUnknown runs a command line, and returns its only line of output.
func wantUnknown(t *testing.T, args ...string) string {
	t.Helper()
	var out, errOut strings.Builder
	code := Main(args, Env{Out: &out, Err: &errOut})
	isOneLine := strings.HasPrefix(out.String(), "LUAVS UNKNOWN: ") && strings.Count(out.String(), "\n") == 1
	if code != int(pluginUnknown) || !isOneLine || errOut.Len() > 0 {
		t.Errorf("%q: got the exit code %d, the output %q and the errors %q", args, code, &out, &errOut)
	}
	return out.String()
}

func TestEveryUsageErrorOfThePluginIsUnknown(t *testing.T) {
	for _, line := range []string{
		"status --nagios --typo", "status --typo -nagios", "status --nagios --listen", "status --nagios=maybe",
		"status --nagios --timeout soon", "status --nagios --timeout 0", "status --nagios --json",
		"--nagios status", "stauts --nagios",
	} {
		wantUnknown(t, strings.Fields(line)...)
	}
	for _, line := range []string{"status --nagios=false --typo", "status nagios --typo", "drain --nagios"} {
		if isPluginCall(strings.Fields(line)) {
			t.Errorf("%q counts as a call of the plugin", line)
		}
	}
}

func TestThePluginGivesUp(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	hung, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer hung.Close()

	for _, timeout := range []string{"20ms", "0.02"} {
		got := wantUnknown(t, "status", "--nagios", "--listen", socket, "--timeout", timeout)
		if !strings.Contains(got, "within 20ms") {
			t.Errorf("--timeout %s: got %q", timeout, got)
		}
	}
}
