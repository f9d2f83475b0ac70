package secret

import (
	"regexp"
	"strings"
	"testing"
)

var isAnyMark = regexp.MustCompile(`hidden:[0-9a-f]{12}`)

func TestSettingsThatMayBeSecretAreMarks(t *testing.T) {
	for text, want := range map[string]string{
		`http GET /healthz host=www.example.org status=200`: `http GET /healthz host=www.example.org status=200`,
		`http GET "/s?token=PW" status=200`:                 `http GET "/s?token=#" status=200`,
		`https GET /hooks/8f3aPW12b status=200`:             `https GET /hooks/# status=200`,
		`http GET / header="X-Api-Key: PW"`:                 `http GET / header=X-Api-Key=#`,
		`tcp port=6379 send="AUTH PW\r\n" expect=+OK`:       `tcp port=6379 send=# expect=+OK`,
		`exec /bin/a -p PW "" "a=b" dir=/tmp`:               `exec /bin/a arguments=# dir=/tmp`,
		`exec /bin/a PW`:                                    `exec /bin/a arguments=#`,
		`mysql password=PW query="SELECT 'PW'" user=u`:      `mysql password=# query=# user=u`,
		`game quick=true code=1234`:                         `game quick=true code=#`, // of a user's own kind
		`game path="/a?b=PW"`:                               `game path="/a?b=#"`,
		`file path=/run/maintenance-10.0.0.1`:               `file path=/run/maintenance-10.0.0.1`,
		`tcp expect=sha256:0123456789abcdef01234567`:        `tcp expect=#`,
		` server_name=a key=PW`:                             ` server_name=a key=#`,
		`lua 2 of tcp 10.0.0.1:80 via=service`:              `lua 2 of tcp 10.0.0.1:80 via=service`,
		`tcp send="PW`:                                      `tcp send=#`,
		``:                                                  ``,
	} {
		got := Identity(text)
		if shown := isAnyMark.ReplaceAllString(got, "#"); shown != want {
			t.Errorf("%s\nis   %s\nwant %s", text, shown, want)
		}
		if again := Identity(got); again != got {
			t.Errorf("%s\nbecomes %s", got, again)
		}
	}
}

func TestTokensInURLsAreMarks(t *testing.T) {
	for text, want := range map[string]string{
		"http://10.0.0.1:8500/v1/health-check/Status.aspx?full&dc=PW": "http://10.0.0.1:8500/v1/health-check/Status.aspx?full&dc=#",
		"https://user:PW@a.example/":                                  "https://#@a.example/",
		"https://a.example/T00000000/x/XXXXXXXXXXXXXXXXXXXXXXXX":      "https://a.example/#/x/#",
		"a.example/PW":        "#",
		"http://a.example?PW": "http://a.example?PW", // short: nothing says that it is a secret
		"http://a.example/" + strings.Repeat("a", 99): "http://a.example/#",
	} {
		if got := isAnyMark.ReplaceAllString(URL(text), "#"); got != want {
			t.Errorf("%s\nis   %s\nwant %s", text, got, want)
		}
	}
}

func TestMarksShowAChangeAndNeedTheKey(t *testing.T) {
	defer Use(*current.Load())
	a, b := NewKey(), NewKey()
	Use(a)
	one := Mark("hunter2")
	if Mark("hunter2") != one || Mark("hunter3") == one || Mark(Digest([]byte("hunter2"))) != one {
		t.Error("equal texts must have equal marks, others not")
	}
	Use(b)
	if Mark("hunter2") == one {
		t.Error("the mark does not depend on the key")
	}
}

func TestSealedTextNeedsTheKey(t *testing.T) {
	defer Use(*current.Load())
	text := Seal([]byte("password"))
	if got, err := Unseal(text); err != nil || string(got) != "password" || strings.Contains(string(text), "password") {
		t.Errorf("got %q, %v", got, err)
	}
	Use(NewKey())
	if got, err := Unseal(text); err == nil {
		t.Errorf("another key returns %q", got)
	}
}
