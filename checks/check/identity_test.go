package check_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/internal/secret"
)

// Identities are saved and compared between directors, so none of these texts may ever change.
func TestIdentityHasEachSettingThatIsNotTheDefault(t *testing.T) {
	var id check.Identity

	id.Word("ttl")
	id.Duration("", time.Hour)
	id.Duration("interval", 48*time.Hour)
	id.Duration("timeout", 0)
	id.Field("name", "web")
	id.Field("host", "")
	id.Flag("tls", true)
	id.Flag("reuse", false)
	id.Number("weight", 0, 1)
	id.Number("count", 1, 1)
	id.Pattern("body_match", regexp.MustCompile("^ok"))
	id.Pattern("expect_match", nil)
	id.Digest("auth", nil)

	expect(t, "identity", id.String(), "ttl 1h0m0s interval=48h0m0s name=web tls weight=0 body_match=^ok")
}

func TestALabelHasShortDurations(t *testing.T) {
	id := check.Identity{IsLabel: true}

	id.Word("ttl")
	id.Duration("", 48*time.Hour)

	expect(t, "label", id.String(), "ttl 2d")
}

func TestIdentityQuotesAmbiguousWords(t *testing.T) {
	for word, want := range map[string]string{
		"/é":   "/é",
		"":     `""`,
		"a b":  `"a b"`,
		"a=b":  `"a=b"`,
		`a"`:   `"a\""`,
		"\x01": `"\x01"`,
		"\xff": `"\xff"`,
	} {
		var id check.Identity

		id.Word(word)

		expect(t, "text", id.Builder.String(), want)
	}
}

func TestIdentityHasDigestsOfLongAndSecretValues(t *testing.T) {
	digest := func(text string) string { return secret.Digest([]byte(text)) }
	longest := strings.Repeat("x", 64)
	var id check.Identity

	id.Word("tcp")
	id.Bytes("expect", []byte(longest))
	id.Bytes("expect", []byte(longest+"x"))
	id.Environment([]string{"KEY=a=b"})
	id.Headers(map[string][]string{"x-probe": {"1"}, "cookie": {"a"}})

	want := strings.Join([]string{
		"tcp",
		"expect=" + longest,
		"expect=" + digest(longest+"x"),
		"env=KEY=" + digest("KEY=a=b"),
		"header=Cookie=" + digest("Cookie: a"),
		`header="X-Probe: 1"`,
	}, " ")
	expect(t, "text before redaction", id.Builder.String(), want)
	expect(t, "identity", id.String(), secret.Identity(want))
}
