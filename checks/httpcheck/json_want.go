package httpcheck

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

// A JSONWant is what a body must say as JSON (RFC 8259) at one place. With the path alone, there must be a value other
// than null.
type JSONWant struct {
	Path   string         // see ParseJSONPath
	Absent bool           // there must be no value, or null
	Equal  any            // a string, float64 or bool that it must equal; nil for any value
	Min    *float64       // a number of at least this; nil for no bound
	Max    *float64       // a number of at most this
	Match  *regexp.Regexp // a string that matches this
}

// maxExcerpt is how many bytes of a setting or a value a message repeats.
const maxExcerpt = 60

// judgeJSON returns an error for the first want that a body does not meet. It decodes only the wanted values.
func judgeJSON(wants []JSONWant, body []byte) error {
	searches := make([]*jsonSearch, len(wants))
	for i, w := range wants {
		path, err := ParseJSONPath(w.Path)
		if err != nil {
			return err
		}
		searches[i] = &jsonSearch{path: path}
	}

	const byteOrderMark = "\ufeff"
	text := strings.TrimPrefix(string(body), byteOrderMark)
	if !searchJSON(text, searches) {
		_, err := decodeJSON(text)
		return check.Faultf(check.Body, "json: the body is not JSON: %v", err)
	}
	for i, w := range wants {
		value, _ := decodeJSON(text[searches[i].start:searches[i].end]) // Only a missing value fails, and is then nil.
		if mismatch := w.mismatch(value); mismatch != "" {
			return check.Faultf(check.Body, "json: %s %s", textfmt.Shorten(w.Path, maxExcerpt), mismatch)
		}
	}
	return nil
}

// decodeJSON decodes one JSON text, which only space may follow.
func decodeJSON(text string) (any, error) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	var document any
	if err := decoder.Decode(&document); err != nil {
		if check.IsEOF(err) {
			return nil, errors.New("it ends too early")
		}
		return nil, err
	}
	if _, err := decoder.Token(); err != io.EOF {
		return nil, errors.New("something comes after its end")
	}
	return document, nil
}

// mismatch returns how a value differs from what is wanted, or an empty text if it does not. A missing value is nil, as
// null is.
func (w JSONWant) mismatch(value any) string {
	if value == nil {
		if w.Absent {
			return ""
		}
		return "is missing or null"
	}
	condition := w.unmetCondition(value)
	if condition == "" {
		return ""
	}
	return "is " + showJSON(value) + ", want " + condition
}

// unmetCondition describes the first condition that a value other than null does not meet, or returns "".
func (w JSONWant) unmetCondition(value any) string {
	switch {
	case w.Absent:
		return "nothing"
	case w.Equal != nil && !equalJSON(value, w.Equal):
		return showJSON(w.Equal)
	case w.Match != nil && !matchesJSON(value, w.Match):
		return "a match of " + textfmt.Quote(w.Match.String())
	case w.hasBounds():
		return w.unmetBound(value)
	}
	return ""
}

func (w JSONWant) hasBounds() bool { return w.Min != nil || w.Max != nil }

func (w JSONWant) unmetBound(value any) string {
	number, isNumber := numberOf(value)
	switch {
	case !isNumber:
		return "a number"
	case w.Min != nil && number < *w.Min:
		return "at least " + showJSON(*w.Min)
	case w.Max != nil && number > *w.Max:
		return "at most " + showJSON(*w.Max)
	}
	return ""
}

func matchesJSON(value any, pattern *regexp.Regexp) bool {
	text, isString := value.(string)
	return isString && pattern.MatchString(text)
}

func equalJSON(value, want any) bool {
	if n, ok := numberOf(value); ok {
		return n == want
	}
	switch value.(type) {
	case string, bool:
		return value == want
	}
	return false
}

// numberOf returns a number as Lua has it.
func numberOf(value any) (float64, bool) {
	text, ok := value.(json.Number)
	if !ok {
		return 0, false
	}
	n, err := text.Float64()
	return n, err == nil
}

// showJSON returns a value as text for a reason.
func showJSON(value any) string {
	switch value := value.(type) {
	case string:
		return textfmt.Quote(value)
	case float64:
		return strconv.FormatFloat(value, 'g', -1, 64)
	case []any:
		return fmt.Sprintf("a list of %d", len(value))
	case map[string]any:
		return fmt.Sprintf("an object of %d", len(value))
	}
	return textfmt.Shorten(fmt.Sprint(value), maxExcerpt)
}

// mistake joins all that is wrong with the setting itself.
func (w JSONWant) mistake() error {
	_, pathErr := ParseJSONPath(w.Path)
	hasOrderedBounds := w.Min == nil || w.Max == nil || *w.Min <= *w.Max
	hasCondition := w.Equal != nil || w.Match != nil || w.hasBounds()
	return errors.Join(
		check.MistakeUnless(pathErr == nil, "json", "%w", pathErr),
		check.MistakeUnless(hasOrderedBounds, "json", "%s: min is above max", w.Path),
		check.MistakeUnless(!w.Absent || !hasCondition, "json",
			"%s: a value that must be absent cannot have other conditions", w.Path),
	)
}

// String returns the text for an identity.
func (w JSONWant) String() string {
	text := w.Path
	if w.Absent {
		text += " absent"
	}
	if w.Equal != nil {
		text += " = " + identityText(w.Equal)
	}
	if w.Min != nil {
		text += " >= " + showJSON(*w.Min)
	}
	if w.Max != nil {
		text += " <= " + showJSON(*w.Max)
	}
	if w.Match != nil {
		text += " matches " + w.Match.String()
	}
	return text
}

// identityText returns a value as text for an identity, which must be complete.
func identityText(value any) string {
	if text, ok := value.(string); ok {
		return strconv.Quote(text)
	}
	return showJSON(value)
}
