package checks_test

import (
	"io"
	"net"
	"testing"

	"luavs/internal/testkit/luatest"
)

// serveHelloYesNo starts a server that greets with "hello yes". When it has received a byte, it sends "no" and closes
// the connection. The result is the server's address.
func serveHelloYesNo(t *testing.T) string {
	return luatest.Listener(t, func(conn net.Conn) {
		io.WriteString(conn, "hello yes")
		conn.Read(make([]byte, 1))
		io.WriteString(conn, "no")
	})
}

// In both lists of steps, the first consumes only "hello", so "yes" is left for the second.
const (
	secondStepSends = `steps = { { expect = "hello" }, { send = "?", expect = "yes" } }`
	secondStepReads = `steps = { { expect = "hello" }, { expect = "yes" } }`
)

func TestAStepSeesWhatThePreviousStepLeftOfAResponse(t *testing.T) {
	expectResults(t, serveHelloYesNo(t), []checkCase{
		{`check.tcp { ` + secondStepSends + ` }`, "pass"},
		{`check.tcp { ` + secondStepReads + `, rules = "haproxy" }`, "pass"},
	})
}

func TestWithHAProxyRulesAStepThatSendsDiscardsTheRestOfAResponse(t *testing.T) {
	const check = `check.tcp { ` + secondStepSends + `, rules = "haproxy" }`

	expectResult(t, serveHelloYesNo(t), check, `fail body: step 2: wrong response "no"`)
}

// In hexadecimal, "yes" is 796573 and "h" is 68. The server never sends the byte ff.
func TestAResponseMustContainEachItemOfExpectHexInAnyOrder(t *testing.T) {
	const notFound = `fail body: wrong response "hello yesno": bytes `

	expectResults(t, serveHelloYesNo(t), []checkCase{
		{`check.tcp { send = "?", expect_hex = { "796573", "68" } }`, "pass"},
		{`check.tcp { send = "?", expect_hex = { "68", "ff" } }`, notFound + "ff not found"},
		{`check.tcp { send = "?", expect_hex = { "ff", "68" } }`, notFound + "ff not found"},
		{`check.tcp { send = "?", expect_hex = { "ff", "68", "fe" } }`, notFound + "ff,fe not found"},
	})
}
