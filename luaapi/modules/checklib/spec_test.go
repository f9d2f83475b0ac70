package checklib

import (
	"fmt"
	"testing"

	"luavs/checks"
	"luavs/checks/database"
	"luavs/internal/testkit/fieldtest"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

// readerOf returns the reader of a kind of check.
func readerOf(kind string) func(*args.Fields) Probe {
	h := &host.Host{Allow: host.Permissions{Programs: host.Programs{Allowed: true}}}
	return func(f *args.Fields) Probe { return Kinds(h)[kind].Read(f, "check."+kind).Probe }
}

func TestTheUsageOfEachKindIsAValidCheck(t *testing.T) {
	for name, kind := range Kinds(&host.Host{}) {
		_, f := fieldsOf(t, kind.Usage)

		probe := readerOf(name)(f)

		mistakes := f.Done()
		if probe == nil || len(mistakes) > 0 {
			t.Errorf("%s: got %v and the errors %v, want a check", kind.Usage, probe, mistakes)
		}
	}
}

func TestWhichConversationsAreValid(t *testing.T) {
	fieldtest.WantMistakes(t, readerOf("tcp"), map[string]string{
		`send_hex = "0d0a", expect_hex = { "0.", "ff" }`: "",
		`send_hex = "0."`:                            "exact bytes",
		`send_hex = "0d", send = "a"`:                "cannot be combined",
		`send = "a", expect_hex = {}`:                "want bytes",
		`steps = { { expect = "220" } }`:             "",
		`steps = { { expect = "220" } }, send = "a"`: "cannot be combined",
		`steps = {}`:                                 "want a list",
		`steps = { "PING" }`:                         "want a table",
	})
	fieldtest.WantMistakes(t, readerOf("udp"), map[string]string{
		`send = "a", reply = false`:               "",
		`send = "a", reply = false, expect = "b"`: "expect an answer",
	})
}

func TestOnlyHAProxyDiscardsTheRestOfAResponse(t *testing.T) {
	const steps = `steps = { { expect = "a" }, { expect = "b" } }`
	discards := func(f *args.Fields) bool { return readerOf("tcp")(f).(checks.TCP).Steps[0].DiscardRest }
	fieldtest.WantValues(t, discards, map[string]string{steps: "false", steps + `, rules = "haproxy"`: "true"})
}

func TestWhichHTTPChecksAreValid(t *testing.T) {
	fieldtest.WantMistakes(t, readerOf("http"), map[string]string{
		`via = "service"`: "",
		`via = "service", through = "10.0.0.5:3128"`:          "cannot be combined",
		`via = "service", mark = 7`:                           "cannot be combined",
		`status = { 200, "300-399" }`:                         "",
		`status = { 200, true }`:                              "want a status",
		`response_headers = { A = "a", B = true, C = false }`: "",
		`headers = { A = 1 }, response_headers = { A = 1 }`:   "",
		`response_headers = { A = "" }`:                       "is empty",
		`json = { load = { max = 100 } }`:                     "",
		`json = { load = {} }`:                                "want one of",
	})
}

func TestWhichExpectedValuesOfAQueryAreValid(t *testing.T) {
	read := func(f *args.Fields) (set database.Settings) {
		readQueryExpectation(f, &set)
		return set
	}
	fieldtest.WantMistakes(t, read, map[string]string{
		`expect = { max = 2.5 }`: "",
		`expect = true`:          "",
		`expect = { "ON", 1 }`:   "",
		`expect = {}`:            "at least one",
		`expect = { {} }`:        "want a string",
	})
}

func TestWhichFileChecksAreValid(t *testing.T) {
	fieldtest.WantMistakes(t, readerOf("file"), map[string]string{
		`want = "absent"`: "either path",
		`want = "absent", path = "/a", folder = "/b"`:   "either path",
		`want = "absent", path = "/a", names = "a"`:     "needs the field folder",
		`want = "absent", path = "/a", weight = 2`:      `is for want = "number"`,
		`want = "absent", folder = "/b", names = "a"`:   "",
		`want = "absent", folder = "/b", names = ""`:    "not a file name",
		`want = "absent", folder = "/b", names = "a/b"`: "not a file name",
		`want = "number", path = "/a", weight = 2`:      "",
		`want = "number", folder = "/b"`:                "use path",
	})
}

func TestWhichChecksOfTheDirectorAreValid(t *testing.T) {
	fieldtest.WantMistakes(t, readerOf("process"), map[string]string{
		``:                         "either a name",
		`"bird", match = "bird"`:   "either a name",
		`"bird", max = 0`:          "",
		`"bird", min = 0`:          "could never fail",
		`"bird", min = 2, max = 1`: "less than min",
	})
	fieldtest.WantMistakes(t, readerOf("interface"), map[string]string{
		``:                   "name of an interface",
		`"sixteen--letters"`: "name of an interface",
		`"eth 0"`:            "name of an interface",
		`"eth/0"`:            "name of an interface",
		`"eth0:1"`:           "name of an interface",
	})
}

func TestTheTransportOfADNSCheck(t *testing.T) {
	read := func(f *args.Fields) string {
		dns := readerOf("dns")(f).(checks.DNS)
		return fmt.Sprintf("TCP %v, EDNS %v", dns.TCP, dns.EDNS >= 0)
	}
	fieldtest.WantValues(t, read, map[string]string{
		`name = "example.org"`:                                 "TCP false, EDNS true",
		`name = "example.org", edns = 0`:                       "TCP false, EDNS false",
		`name = "example.org", edns = 4096, transport = "tcp"`: "TCP true, EDNS true",
	})
}

func TestDataToSendIsTextOrHexadecimal(t *testing.T) {
	fieldtest.WantValues(t, readSend, map[string]string{`send = "\r\n"`: "[13 10]", `send_hex = "0d0a"`: "[13 10]"})
}
