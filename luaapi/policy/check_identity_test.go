package policy_test

import (
	"cmp"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// A settingSample has two values of a setting, and the other fields without which they would be invalid.
type settingSample struct{ first, second, needs string }

// samplesByType serve the settings that have no sample of their own. Those with a list of words need none.
var samplesByType = map[string]settingSample{
	"string":         {`"a"`, `"b"`, ""},
	"integer":        {"20", "21", ""},
	"number":         {"1", "2", ""},
	"boolean":        {"true", "false", ""},
	"luavs.duration": {`"300ms"`, `"400ms"`, ""},
	"table<string,":  {`{ a = "1" }`, `{ a = "2" }`, ""},
}

// samplesByName has the key "setting" or "kind.setting". The value "none" in needs removes a required field.
var samplesByName = map[string]settingSample{
	"cron":   {`"0 1 * * *"`, `"0 2 * * *"`, ""},
	"during": {`at "1"`, `at "2"`, ""},
	"except": {`at "1"`, `at "2"`, ""},
	"addr":   {`"127.0.0.1"`, `"127.0.0.2"`, ""},
	"source": {`"127.0.0.1"`, `"127.0.0.2"`, ""},

	// These fields override all defaults that the rules have for the timing.
	"rules": {`"haproxy"`, `"keepalived"`, `every = "2s", timeout = "1s", fastinter = "1s", rise = 1, fall = 1, initial = "up"`},

	"send_hex":        {`"0a"`, `"0b"`, ""},
	"expect_hex":      {`"0a"`, `"0b"`, ""},
	"steps":           {`{ { send = "a" }, { expect = "a" } }`, `{ { send = "a" }, { expect = "b" } }`, ""},
	"path":            {`"/a"`, `"/b"`, ""},
	"method":          {`"GET"`, `"POST"`, ""},
	"redirects":       {"1", "2", ""},
	"status":          {`"200"`, `"201"`, ""},
	"degraded_status": {"404", "429", ""},
	"through":         {`"127.0.0.1:1"`, `"127.0.0.1:2"`, ""},
	"auth":            {`{ user = "u", password = "a" }`, `{ user = "u", password = "b" }`, ""},
	"proxy_auth":      {`{ user = "u", password = "a" }`, `{ user = "u", password = "b" }`, `proxy_for = "a"`},
	"bearer_file":     {`dir .. "/a"`, `dir .. "/b"`, ""},
	"password_file":   {`dir .. "/a"`, `dir .. "/b"`, `password = "none"`},
	"secret_file":     {`dir .. "/a"`, `dir .. "/b"`, `secret = "none"`},
	"warn_before":     {`"1h"`, `"2h"`, ""},
	"fail_before":     {`"1h"`, `"2h"`, ""},
	"min_version":     {`"1.2"`, `"1.3"`, ""},
	"roots":           {`dir .. "/a.crt"`, `dir .. "/b.crt"`, ""},
	"verify_name":     {"true", "false", `roots = dir .. "/a.crt"`},

	// A certificate and its key can only change together.
	"certificate": {`dir .. "/a.crt", key = dir .. "/a.key"`, `dir .. "/b.crt", key = dir .. "/b.key"`, ""},
	"key":         {`dir .. "/a.key", certificate = dir .. "/a.crt"`, `dir .. "/b.key", certificate = dir .. "/b.crt"`, ""},

	"dns.edns":        {"512", "1024", ""},
	"dns.rcode":       {`"NOERROR"`, `"NXDOMAIN"`, ""},
	"exec.[1]":        {`"true"`, `"false"`, ""},
	"exec.dir":        {`"/"`, "dir", ""},
	"file.folder":     {`"/a"`, `"/b"`, `path = "none", want = "absent"`},
	"file.names":      {`"a"`, `"b"`, `path = "none", want = "absent", folder = "/a"`},
	"grpc.alpn":       {`"h2"`, `{ "h2", "a" }`, ""},
	"icmp.replies":    {"1", "2", "count = 2"},
	"icmp.count":      {"1", "2", ""},
	"ntp.max_stratum": {"1", "2", ""},
	"process.match":   {`"a"`, `"b"`, `"none"`},
	"ttl.ttl":         {`"10s"`, `"20s"`, ""},
	"ttl.initial":     {`"up"`, `"down"`, ""},
}

// requiredFields make a check of each kind valid, and let its other settings apply.
var requiredFields = map[string]string{
	"agent":      `port = 9707`,
	"amqp":       `user = "u", tls = "implicit"`,
	"dns":        `transport = "tcp", type = "TXT"`,
	"exec":       `"true"`,
	"file":       `path = "/a", want = "number"`,
	"ftp":        `user = "u"`,
	"http":       `status = 200`,
	"https":      `status = 200`,
	"grpc":       `tls = true`,
	"imap":       `user = "u", tls = "implicit"`,
	"interface":  `"eth0"`,
	"ldap":       `bind_dn = "u", password = "p", tls = "implicit"`,
	"lua":        `function() return true end`,
	"mysql":      `user = "u", query = "q", tls = true`,
	"patroni":    `tls = "implicit"`,
	"pop3":       `user = "u", tls = "implicit"`,
	"postgresql": `user = "u", query = "q", tls = true`,
	"process":    `"a"`,
	"radius":     `secret = "s", user = "u"`,
	"redis":      `password = "p", tls = "implicit"`,
	"sip":        `transport = "tcp"`,
	"smtp":       `tls = "implicit"`,
	"ttl":        `ttl = "30s"`,
}

// sharingSettings may leave the identity alone, so that a check keeps its history when they are edited.
var sharingSettings = []string{
	"every", "cron", "timeout", "rise", "fall", "fastinter", "downinter", "jitter", "initial", "degraded_weight",
	"per_director", "during", "except", "rules",
}

const samplePolicy = `
local dir, kind = %q, %q
local function at(hour) return window { name = "w" .. hour, cron = "0 " .. hour .. " * * *", duration = "1h" } end
local function declare(sample)
  local fields = { %s }
  for name, value in pairs { %s } do fields[name] = value ~= "none" and value or nil end
  for name, value in pairs(sample) do fields[name] = value end
  return check[kind](fields)
end
virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80" { check = declare { %s } },
  real_server "192.168.0.2:80" { check = declare { %s } },
}`

// Equal checks share their results, so a setting that makes no difference here could be ignored. The stubs list the
// settings, and a test in engine/health/monitor shows that the fields of a [model.Check] are part of the sharing key.
func TestEachSettingOfACheckChangesItsIdentityOrSharingKey(t *testing.T) {
	stubs := parseStubTypes(stubText(t))
	dir := writeSampleFiles(t)
	for function, tableType := range stubs.lastParameters {
		kind, isCheck := strings.CutPrefix(function, "check.")
		if !isCheck {
			continue
		}
		settings := stubs.fieldsOf(tableType)
		if slices.Contains([]string{"exec", "process", "interface"}, kind) {
			settings["[1]"] = "string"
		}
		for setting, settingType := range settings {
			// The port that check.patroni always has rules out via.
			isRefused := settingType == "nil" || kind+"."+setting == "patroni.via"
			if isRefused {
				continue
			}
			t.Run(kind+"."+setting, func(t *testing.T) {
				first, second := declareSamples(t, dir, kind, setting, sampleOf(kind, setting, settingType))
				if first.ID != second.ID {
					return
				}
				if !slices.Contains(sharingSettings, setting) {
					t.Fatalf("both values give the identity %q", first.ID)
				}
				first.Probe, second.Probe = nil, nil
				if reflect.DeepEqual(first, second) {
					t.Errorf("both values give the check %+v", first)
				}
			})
		}
	}
}

func sampleOf(kind, setting, settingType string) settingSample {
	alternatives := strings.Split(settingType, "|")
	firstType, _, _ := strings.Cut(alternatives[0], " ")
	byType := samplesByType[firstType]
	if strings.HasPrefix(firstType, `"`) {
		byType = settingSample{first: alternatives[0], second: alternatives[1]}
	}
	return cmp.Or(samplesByName[kind+"."+setting], samplesByName[setting], byType)
}

func declareSamples(t *testing.T, dir, kind, setting string, s settingSample) (first, second model.Check) {
	source := fmt.Sprintf(samplePolicy, dir, kind, requiredFields[kind], s.needs, setting+"="+s.first, setting+"="+s.second)
	options := policy.Options{Log: policytest.DiscardLog, Allow: luatest.Everything}
	policy, err := policy.Load(t.Context(), "policy.lua", []byte(source), options)
	if err != nil {
		t.Fatalf("add valid values to samplesByName: %v", err)
	}
	defer policy.Close(t.Context())
	servers := policy.Config().Services[0].Servers
	return servers[0].Checks[0], servers[1].Checks[0]
}

// writeSampleFiles returns a directory with two secrets, certificates and keys.
func writeSampleFiles(t *testing.T) string {
	dir := t.TempDir()
	authority := checktest.NewAuthority(t)
	for _, name := range []string{"a", "b"} {
		checktest.Write(t, filepath.Join(dir, name), []byte(name))
		authority.Issue(t, dir, name, checktest.CertificateFor(name, time.Now(), time.Now().Add(time.Hour)), false)
	}
	return dir
}
