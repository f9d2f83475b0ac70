package haproxy

import (
	"encoding/binary"
	"encoding/hex"
	"strings"

	"luavs/luaapi/importer/emit"
)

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
