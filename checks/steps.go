package checks

import (
	"fmt"
	"regexp"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

// A Step is one exchange with a server: the check sends something, then waits for a response. A zero field sends
// nothing, or expects nothing.
//
// The check reads until the response contains everything that is expected, the server closes the connection, or
// [DefaultLimit] is reached. The next step continues after the part that matched. A pattern is tried on what has
// arrived so far, where $ matches too: end it with the line end of the protocol instead.
type Step struct {
	Send []byte

	// The response must contain Expect, a match of ExpectMatch, and ExpectHex.
	Expect      []byte
	ExpectMatch *regexp.Regexp
	ExpectHex   check.Hex

	// DiscardRest hides what has arrived after the match from the next step, if that step sends something.
	DiscardRest bool
}

func (s Step) want() check.Want {
	return check.Want{Text: s.Expect, Pattern: s.ExpectMatch, Hex: s.ExpectHex}
}

// addSteps adds steps to the identity of a check.
func addSteps(id *check.Identity, steps []Step) {
	for _, step := range steps {
		id.WriteString(" step")
		id.Bytes("send", step.Send)
		id.Bytes("expect", step.Expect)
		id.Pattern("expect_match", step.ExpectMatch)
		id.Field("expect_hex", step.ExpectHex.String())
		// DiscardRest is left out, so that saved state and older directors still recognise checks with HAProxy's rules.
	}
}

// maxQuotedResponse leaves room in a reason for what was expected.
const maxQuotedResponse = 80

// describeMismatch quotes the beginning of a response that lacks what is wanted.
func describeMismatch(w check.Want, response []byte, limit int) string {
	if len(response) == 0 {
		return "answer: " + w.Missing(response, limit)
	}
	quoted := textfmt.Shorten(textfmt.Quote(string(response)), maxQuotedResponse)
	return fmt.Sprintf("wrong response %s: %s", quoted, w.Missing(response, limit))
}
