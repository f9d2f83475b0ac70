package haproxy

import (
	"regexp"
	"slices"

	"luavs/luaapi/importer/emit"
)

// tcpCheck returns the fields of check.tcp for send and expect rules.
func (b *backend) tcpCheck(rules []*line) (f emit.Fields) {
	var steps []emit.Fields
	var taken map[string]bool // the fields of the last step
	var hexes []string        // that the last step expects
	var hexAt int             // the index of the field that has them
	for _, l := range rules {
		what, text, expects := l.arg(0), l.arg(1), l.arg(0) == "expect"
		if expects {
			match, patterns := b.expectation(l)
			what, text = "expect "+match, patterns[0]
			emit.NoteRedis(&b.remarks, l.at, "tcp-check expect", text)
		}
		field, ok := map[string]string{
			"send": "send", "send-binary": "send_hex", "expect string": "expect", "expect rstring": "expect_match", "expect binary": "expect_hex",
		}[what]
		if !ok {
			b.cannot(l, what)
			continue
		}
		if field == "expect_match" {
			text = b.responsePattern(l, text)
		}
		if !expects || len(steps) == 0 {
			steps, taken, hexes = append(steps, nil), map[string]bool{}, nil
		}
		// HAProxy searches the whole answer for each rule, as the fields of one step do.
		if field == "expect" && taken[field] {
			field, text = "expect_match", regexp.QuoteMeta(text)
		}
		if field == "expect_hex" {
			step := &steps[len(steps)-1]
			if len(hexes) > 0 {
				*step = slices.Delete(*step, hexAt, hexAt+1)
			}
			hexes = append(hexes, text)
			hexAt = len(*step)
			step.Code(field, emit.Texts(hexes...).OneOrList())
			continue
		}
		if taken[field] {
			b.cannot(l, what+" for the same response")
			continue
		}
		taken[field] = true
		steps[len(steps)-1].Text(field, text)
	}
	if len(steps) == 1 {
		return steps[0]
	}
	var list emit.Fields
	for _, step := range steps {
		list = append(list, step.String())
	}
	if len(list) > 0 {
		f.Code("steps", list)
	}
	return f
}
