package settings

import (
	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/luaapi/bind/args"
)

// NoteSettings records the mistakes that a check reports in its settings, and reports whether there are any. A
// [check.Mistake] is recorded at its field, and any other error at the table as a whole.
func NoteSettings(f *args.Fields, err error) bool {
	switch err := err.(type) {
	case nil:
		return false
	case interface{ Unwrap() []error }:
		for _, one := range err.Unwrap() {
			NoteSettings(f, one)
		}
	case *check.Mistake:
		if err.Value == "" {
			f.Mistake(err.Field, "%v", err.Err)
		} else {
			f.Mistake(err.Field, "%v", err)
		}
	default:
		f.Mistake("", "%v", err)
	}
	return true
}

// ReadProxyProtocol reads which version of the PROXY protocol header to send first.
func ReadProxyProtocol(f *args.Fields) connect.ProxyProtocol {
	return connect.ProxyProtocol(f.Enum("proxy_protocol", "", string(connect.ProxyV1), string(connect.ProxyV2)))
}
