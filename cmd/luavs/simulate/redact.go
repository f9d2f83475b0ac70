package simulate

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"regexp"
	"strings"
	"sync"

	"luavs/engine/alert/notify"
	"luavs/internal/secret"
)

// minSecretLength keeps the value of a variable such as PORT=80 from being hidden wherever it occurs.
const minSecretLength = 6

// commandWord matches a word of a command line, also within --name=value or user@host.
var commandWord = regexp.MustCompile(`[^\s=@'";,-][^\s=@'";,]*`)

// A redactor hides what may be secret in the calls of luavs plan --down, which reads real files and variables.
type redactor struct {
	site *site

	// variables has the values that the policies have read from the environment, as keys.
	variables sync.Map
}

// lookupEnv implements [host.Mocks.Env].
func (r *redactor) lookupEnv(name string) (value string, isSet bool) {
	value, isSet = os.LookupEnv(name)
	if len(value) >= minSecretLength {
		r.variables.Store(value, true)
	}
	return value, isSet
}

// describe returns a call with admin states in place of its secrets. A notification has its message in addition.
func (r *redactor) describe(ctx context.Context, c call) string {
	c.fields = maps.Clone(c.fields)
	for name, text := range c.fields {
		if text != "" {
			c.fields[name] = r.redactField(name, text)
		}
	}
	if notify.IsDelivery(ctx) {
		return fmt.Sprintf("%v message=%q", c, r.withoutVariables(notify.DeliveredText(ctx)))
	}
	return c.String()
}

func (r *redactor) redactField(name, text string) string {
	switch name {
	case "body", "stdin", "data":
		return secret.Mark(text)
	case "url":
		text = secret.URL(text)
	case "command":
		program, _, _ := strings.Cut(text, " ")
		text = program + commandWord.ReplaceAllStringFunc(text[len(program):], r.redactWord)
	}
	return r.withoutVariables(text)
}

func (r *redactor) withoutVariables(text string) string {
	for value := range r.variables.Range {
		text = strings.ReplaceAll(text, value.(string), secret.Mark(value.(string)))
	}
	return text
}

// redactWord keeps addresses, the names of servers, and the plain words that are written in a policy.
func (r *redactor) redactWord(word string) string {
	ip, _ := netip.ParseAddr(word)
	isPublic := ip.IsValid()
	r.site.locked(func() {
		for addr, name := range r.site.serverNames {
			isPublic = isPublic || word == name || word == addr.String()
		}
	})
	if isPublic {
		return word
	}
	for _, policy := range r.site.directors[0].files.Policies() {
		if bytes.Contains(policy, []byte(word)) {
			return secret.Path(word)
		}
	}
	return secret.Mark(word)
}
