package notify

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"luavs/internal/textfmt"
)

const (
	// At most maxErrorBody bytes of an error response are read, and at most maxExcerpt bytes of it are shown.
	maxErrorBody = 4 << 10
	maxExcerpt   = 200

	// minSecretLength keeps short parts of a URL, such as "api", from being redacted wherever they occur.
	minSecretLength = 6

	redacted = "***"
)

// longWord matches a word that is long enough to be a token or a key.
var longWord = regexp.MustCompile(`[\w+=-]{20,}`)

// Excerpt formats a receiver's explanation for the end of an error message: a colon, and the start of the text on one
// line. The result is empty if the text is blank. Receivers often quote the request, so excerpt redacts the given
// secrets and anything that looks like a token.
func Excerpt(text string, secrets ...string) string {
	text = text[:min(len(text), maxErrorBody)]
	for _, secret := range secrets {
		if len(secret) >= minSecretLength {
			text = strings.ReplaceAll(text, secret, redacted)
		}
	}
	text = longWord.ReplaceAllStringFunc(text, redactToken)

	text = strings.Join(strings.Fields(text), " ")
	if text == "" {
		return ""
	}
	return ": " + textfmt.Printable(text, maxExcerpt)
}

// redactToken redacts a long word if it has a digit. A word without digits is more likely the name of an error.
func redactToken(word string) string {
	if strings.ContainsAny(word, "0123456789") {
		return redacted
	}
	return word
}

// headerSecrets returns the parts of a request's header that may be secret.
func headerSecrets(header http.Header) []string {
	var secrets []string
	for name, values := range header {
		isHarmless := name == "Content-Type" || name == "Accept" || name == "User-Agent"
		if isHarmless {
			continue
		}
		for _, value := range values {
			secrets = append(secrets, strings.Fields(value)...)
		}
	}
	request := http.Request{Header: header}
	_, password, _ := request.BasicAuth()
	return append(secrets, password)
}

// urlSecrets returns the parts of a URL that may be secret, both escaped and unescaped.
func urlSecrets(address string) []string {
	u, err := url.Parse(address)
	if err != nil {
		return nil
	}
	password, _ := u.User.Password()
	secrets := []string{password, u.RawQuery}
	secrets = append(secrets, strings.Split(u.Path, "/")...)
	secrets = append(secrets, strings.Split(u.EscapedPath(), "/")...)
	for _, values := range u.Query() {
		secrets = append(secrets, values...)
	}
	return secrets
}
