package settings

import (
	"strings"

	"luavs/checks"
	"luavs/luaapi/args"
)

// NoteSettings records the mistakes that a check reports in its settings, and reports
// whether there are any. Each line of the error begins with the name of a field. That format
// is the released contract of this function and of the constructors of checks, and this is the
// only place that reads it.
func NoteSettings(f *args.Fields, err error) bool {
	if err == nil {
		return false
	}
	for text := range strings.Lines(err.Error()) {
		text = strings.TrimSpace(text)
		name, about, _ := strings.Cut(text, " ")
		name, bare := strings.CutSuffix(name, ":")
		switch {
		case name != strings.ToLower(name):
			name = "" // TLS as a whole
		case bare:
			text = about
		}
		f.Mistake(name, "%s", text)
	}
	return true
}

// ReadProxyProtocol reads which version of the PROXY protocol header to send first.
func ReadProxyProtocol(f *args.Fields) checks.ProxyProtocol {
	return checks.ProxyProtocol(f.Enum("proxy_protocol", "", string(checks.ProxyV1), string(checks.ProxyV2)))
}
