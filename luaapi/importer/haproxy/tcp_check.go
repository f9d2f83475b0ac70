package haproxy

import "luavs/luaapi/importer/draft"

// tcpCheck returns the fields of check.tcp for send and expect rules.
func (b *backend) tcpCheck(rules []*line) (f draft.Fields) {
	var steps []draft.Fields
	sent := false // the last step expects nothing yet
	for _, l := range rules {
		what, text, expects := l.arg(0), l.arg(1), l.arg(0) == "expect"
		if expects {
			match, patterns := b.expectation(l)
			what, text = "expect "+match, patterns[0]
		}
		field, ok := map[string]string{
			"send": "send", "send-binary": "send_hex", "expect string": "expect", "expect rstring": "expect_match", "expect binary": "expect_hex",
		}[what]
		if !ok {
			b.cannot(l, what)
			continue
		}
		if field == "expect_match" {
			b.remarks.Expression(l.at, text)
		}
		if expects && !sent && len(steps) > 0 {
			b.remarks.Note(l.at, draft.Changed, "tcp-check expect: this must follow what the rule before has found; HAProxy searches the whole answer again")
		}
		if !expects || !sent {
			steps = append(steps, nil)
		}
		steps[len(steps)-1].Text(field, text)
		sent = !expects
	}
	if len(steps) == 1 {
		return steps[0]
	}
	var list draft.Fields
	for _, step := range steps {
		list = append(list, step.String())
	}
	if len(list) > 0 {
		f.Code("steps", list)
	}
	return f
}
