package policytest

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
)

// TwoServerWeb declares the virtual server web with two servers and the mock check. It takes up one line.
const TwoServerWeb = `web = virtual_server "10.0.0.1:80" { check = asked, ` +
	`real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`

// CanaryWeb declares a virtual server with the given policy and two servers, of which the second is a canary. Its
// check, "asked", comes from WithActivePolicy and passes until a test calls FailChecks.
func CanaryWeb(policy string) string {
	return `web = virtual_server "10.0.0.1:80" { check = asked, policy = ` + policy + `,
		real_server "192.168.0.1:80" { name = "a" },
		real_server "192.168.0.2:80" { name = "b", tags = { canary = true } },
	}`
}

var (
	rootsField    = regexp.MustCompile(`roots = "[^"]+"`)
	tlsCheckStart = regexp.MustCompile(`check\.https \{|check\.\w+ \{ tls = "\w+",`)
)

// WithTrustedCA returns a recipe whose TLS checks trust the CA certificate ca. It takes the place of the file that the
// recipe names, or of the system's CAs if the recipe names none.
func WithTrustedCA(t *testing.T, recipe string, ca []byte) string {
	path := filepath.Join(t.TempDir(), "ca.crt")
	checktest.Write(t, path, ca)
	field := fmt.Sprintf("roots = %q", path)

	if rootsField.MatchString(recipe) {
		return rootsField.ReplaceAllLiteralString(recipe, field)
	}
	return tlsCheckStart.ReplaceAllStringFunc(recipe, func(start string) string { return start + " " + field + "," })
}

// WithPairSecret returns a recipe in which the secret that a pair of directors shares is a file that exists.
func WithPairSecret(t *testing.T, recipe string) string {
	path := filepath.Join(t.TempDir(), "pair.secret")
	checktest.Write(t, path, []byte(strings.Repeat("s", 32)))
	return strings.ReplaceAll(recipe, "/etc/luavs/pair.secret", path)
}
