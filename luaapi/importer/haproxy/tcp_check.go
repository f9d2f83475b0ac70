package haproxy

import (
	"encoding/binary"
	"encoding/hex"
	"regexp"
	"slices"
	"strings"

	"luavs/luaapi/importer/emit"
)

// A conversation with a server becomes the fields of check.tcp.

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

// These checks of HAProxy read only the beginning of a response. check.tls and check.postgresql go further, and
// would fail servers that pass them.

// helloFields returns the conversation of option ssl-hello-chk: a ClientHello of SSL 3 (RFC 6101, 5.6.1.2), to which
// the server may respond with a handshake or an alert.
func helloFields() (f emit.Fields) {
	const (
		record, hello = "1603000031", "0100002d0300" // with their lengths
		randomSize    = 32
		offer         = "00" + "0006002f0035000a" + "0100" // no session, three ciphers, no compression
	)
	f.Text("send_hex", record+hello+strings.Repeat("00", randomSize)+offer)
	f.Text("expect_match", `^[\x15\x16]`)
	return f
}

// postgresFields returns the conversation of option pgsql-check: a StartupMessage without a database, to which the
// server must respond with an authentication message. The database need not exist.
func postgresFields(user string) (f emit.Fields) {
	const lengthSize, version3 = 4, "\x00\x03\x00\x00"
	body := version3 + "user\x00" + user + "\x00\x00"
	message := append(binary.BigEndian.AppendUint32(nil, uint32(lengthSize+len(body))), body...)
	f.Text("send_hex", hex.EncodeToString(message))
	f.Text("expect_match", `^R\x00\x00`)
	return f
}
