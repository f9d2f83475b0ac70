package runtime_test

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
)

// messagesAboutFile loads a policy whose checks and source all fail on a file, and returns their messages. In the
// daemon, these messages reach the status, the log and the policy itself.
func messagesAboutFile(t *testing.T, policyPath, file string, allow host.Permissions) string {
	t.Helper()
	// Only the JSON and YAML files of the test have an extension, and only those are used as lists of servers.
	source := ""
	if filepath.Ext(file) != "" {
		// The secret can pass for a host name. A closed port makes its lookup fail without leaving the machine.
		source = fmt.Sprintf(`source.file { path = %q, resolver = "127.0.0.1:1" }`, file)
	}
	src := fmt.Sprintf(`virtual_server "10.0.0.1:80" {
  check = {
    check.file { path = %[1]q, want = "absent" },
    check.file { path = %[1]q, want = "number" },
    check.file { folder = %[2]q, want = "absent", names = { %[3]q } },
  },
  servers_from = { %[4]s },
  real_server "192.168.0.1:80",
}`, file, filepath.Dir(file), filepath.Base(file), source)
	options := policy.Options{Log: policytest.DiscardLog, Allow: allow}
	policy, err := policy.Load(t.Context(), policyPath, []byte(src), options)
	if err != nil {
		t.Fatal(err)
	}
	defer policy.Close(t.Context())

	var messages strings.Builder
	service := policy.Config().Services[0]
	target := check.Target{Addr: netip.MustParseAddrPort("192.168.0.1:80")}
	for _, check := range service.Servers[0].Checks {
		result := check.Probe.Check(t.Context(), target)
		fmt.Fprintln(&messages, result.Reason)
	}
	for _, declared := range service.Sources {
		_, err := declared.Source.List(t.Context())
		fmt.Fprintln(&messages, err)
	}
	return messages.String()
}

// dirWithSecretFiles returns a new directory whose files all contain "s3cret". None is a valid list of servers.
func dirWithSecretFiles(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	files := map[string]string{
		"key":      "s3cret\n",
		"key.json": `["s3cret"]`,
		"bad.json": `s3cret`,
		"key.yaml": "s3cret: 1\n",
		"bad.yaml": "- {s3cret: [s3cret}\n",
	}
	for name, text := range files {
		policytest.WriteFile(t, filepath.Join(dir, name), text)
	}
	return dir
}

// A policy can name any file in a check or a source. If their messages quoted its content, the policy could read
// files that its permissions forbid.
func TestMessagesQuoteOnlyFilesThatThePolicyMayRead(t *testing.T) {
	t.Setenv("LUAVS_TEST_VARIABLE", "s3cret")
	policyDir := dirWithSecretFiles(t)
	otherDir := dirWithSecretFiles(t)
	err := os.Symlink(otherDir+"/key", policyDir+"/link")
	if err != nil {
		t.Fatal(err)
	}

	tests := []struct {
		name       string
		file       string
		allowed    []string
		wantQuoted bool
	}{
		{name: "next to the policy", file: policyDir + "/key", wantQuoted: true},
		{name: "a list next to the policy", file: policyDir + "/key.json", wantQuoted: true},
		{name: "in an allowed directory", file: otherDir + "/key", allowed: []string{otherDir}, wantQuoted: true},
		{name: "an allowed list", file: otherDir + "/key.json", allowed: []string{otherDir}, wantQuoted: true},

		{name: "elsewhere", file: otherDir + "/key", allowed: []string{policyDir}},
		{name: "JSON elsewhere", file: otherDir + "/key.json"},
		{name: "invalid JSON elsewhere", file: otherDir + "/bad.json"},
		{name: "YAML elsewhere", file: otherDir + "/key.yaml"},
		{name: "invalid YAML elsewhere", file: otherDir + "/bad.yaml"},
		{name: "a link that leads elsewhere", file: policyDir + "/link"},
		{name: "the environment", file: "/proc/self/environ"},
		{name: "the environment in an allowed directory", file: "/proc/self/environ", allowed: []string{"/proc"}},
		{name: "the environment below the root", file: "/proc/thread-self/environ", allowed: []string{"/"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			messages := messagesAboutFile(t, policyDir+"/web.lua", tt.file, host.Permissions{Folders: tt.allowed})

			policytest.ExpectContains(t, "messages", messages, tt.file+" exists")
			isQuoted := strings.Contains(messages, "s3cret")
			if isQuoted != tt.wantQuoted {
				t.Errorf("the content is quoted: got %v, want %v, in\n%s", isQuoted, tt.wantQuoted, messages)
			}
		})
	}
}
