package check

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"

	"luavs/internal/textfmt"
)

// DefaultLimit is how many bytes of a response, or of each output stream of a program, are kept by default.
const DefaultLimit = 64 << 10

// A Want is what a response has to contain. Every field that is set must be found in it.
type Want struct {
	Text    []byte
	Pattern *regexp.Regexp
	Hex     Hex
}

// IsEmpty reports whether every response is accepted.
func (w Want) IsEmpty() bool { return len(w.Text) == 0 && w.Pattern == nil && w.Hex.String() == "" }

// MetBy reports whether data contains everything that is wanted.
func (w Want) MetBy(data []byte) bool {
	if !bytes.Contains(data, w.Text) {
		return false
	}
	if w.Pattern != nil && !w.Pattern.Match(data) {
		return false
	}
	return w.Hex.End(data) != notFound
}

// End returns the offset just after the last of the wanted parts. The data must satisfy [Want.MetBy].
func (w Want) End(data []byte) int {
	textEnd := bytes.Index(data, w.Text) + len(w.Text)
	end := max(textEnd, w.Hex.End(data))
	if w.Pattern != nil {
		end = max(end, w.Pattern.FindIndex(data)[1])
	}
	return end
}

// Missing returns the reason why data is not accepted, such as `"ready" not found in 312 bytes`. Data of limit bytes
// counts as cut off.
func (w Want) Missing(data []byte, limit int) string {
	span := fmt.Sprintf("in %d bytes", len(data))
	if len(data) >= limit {
		span = fmt.Sprintf("in the first %d bytes", limit)
	}
	switch {
	case !bytes.Contains(data, w.Text):
		return fmt.Sprintf("%s not found %s", textfmt.Quote(string(w.Text)), span)
	case w.Hex.End(data) == notFound:
		missing := strings.Join(w.Hex.missingIn(data), ",")
		return fmt.Sprintf("bytes %s not found %s", textfmt.Shorten(missing, textfmt.MaxExcerpt), span)
	}
	return fmt.Sprintf("no match of %s %s", textfmt.Quote(w.Pattern.String()), span)
}
