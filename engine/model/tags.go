package model

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Tags are the labels of a real server. They are stored as a JSON object with sorted keys instead of as a map, so that
// a [DynamicServer] can be compared with ==. The empty string means that there are none.
type Tags string

// MaxListedTagBytes limits the tags of all servers in a list together. They are saved with each server, even if the list
// has them once for a group.
const MaxListedTagBytes = 40 << 20

// ErrTooManyTags is the error of a list that exceeds [MaxListedTagBytes].
var ErrTooManyTags = fmt.Errorf("the tags of its servers add up to more than %d bytes; shorten them", MaxListedTagBytes)

// NewTags encodes values, each of which must be a string, a number or a boolean.
func NewTags(values map[string]any) (Tags, error) {
	if len(values) == 0 {
		return "", nil
	}
	// Marshal sorts the keys of a map, so equal tags always have the same encoding.
	text, err := json.Marshal(values)
	return Tags(text), err
}

// Values returns the tags by name, or nil if there are none.
func (t Tags) Values() map[string]any {
	var values map[string]any
	// The empty string is not valid JSON. The error for it can be ignored, because it leaves values nil.
	_ = json.Unmarshal([]byte(t), &values)
	return values
}

// Match reports whether t has every tag in wanted, with the same value. Numbers and booleans are formatted for the
// comparison, because the wanted values come from a command line.
func (t Tags) Match(wanted map[string]string) bool {
	values := t.Values()
	for name, want := range wanted {
		value, found := values[name]
		if !found || TagText(value) != want {
			return false
		}
	}
	return true
}

// TagText formats the value of a tag as an operator would type it, which for a number is without an exponent. Commands,
// sources and policies all consider two values equal if they have the same text.
func TagText(value any) string {
	if number, ok := value.(float64); ok {
		return strconv.FormatFloat(number, 'f', -1, 64)
	}
	return fmt.Sprint(value)
}

// TierTag is the name of the tag that makes a server a backup. A backup gets clients only while no server of a lower
// tier is usable.
const TierTag = "tier"

// Tier returns the tier of a backup, which is 1 or more, or 0 for any other server. A fraction is rounded up. Only a
// number counts, because registries often have an unrelated label of this name, with a value such as "frontend".
func (t Tags) Tier() int {
	// This is called often and for every server, so avoid decoding the tags unless they can hold a numeric tier.
	_, rest, found := strings.Cut(string(t), `"`+TierTag+`":`)
	isString := strings.HasPrefix(rest, `"`)
	if !found || isString {
		return 0
	}

	tier, _ := t.Values()[TierTag].(float64)
	tier = min(max(tier, 0), math.MaxInt32)
	return int(math.Ceil(tier))
}
