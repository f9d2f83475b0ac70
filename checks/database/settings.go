package database

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/credential"
	"luavs/checks/tlsclient"
	"luavs/internal/textfmt"
)

// Settings are those of a check of a database server. [NewMySQL] and [NewPostgreSQL] make
// checks of them.
type Settings struct {
	connect.Route                       // where to connect
	Proxy         connect.ProxyProtocol // the PROXY header, sent first

	User     string // who logs in; empty for a check that needs no login to succeed
	Password string
	Database string // the database to use; it must exist
	Role     Role   // that the server must have; Query runs only then
	Query    string // must succeed, and return a value that passes; empty for none

	Column string   // the name or position of the column with that value; empty to choose it by the result
	Expect []string // the values that pass; empty for all that are true

	// Min and Max take the place of Expect: a number passes if it is within them, both included. Either may be nil.
	Min, Max *float64

	// MaxLag is how far a replica may be behind. It must also be connected to its primary. Zero tests neither.
	MaxLag time.Duration

	PasswordFile credential.SecretFile // in place of Password

	TLS                   bool // the login goes over TLS
	tlsclient.TLSSettings      // for TLS
}

// mistakes joins what is wrong with the settings, each on a line of its own that begins with
// the name of the setting in a policy.
func (set *Settings) mistakes() error {
	errs := []error{set.Route.Mistakes(), set.Proxy.Mistake(), tlsclient.Mistakes(set.TLSSettings)}
	var id check.Identity
	tlsclient.AddSettings(&id, set.TLSSettings)
	if !set.TLS && id.Len() > 0 {
		errs = append(errs, fmt.Errorf("TLS: the settings%s need tls = true", textfmt.Shorten(id.String(), 60)))
	}
	for _, field := range [][2]string{{"user", set.User}, {"password", set.Password}, {"database", set.Database}, {"query", set.Query}} {
		errs = append(errs, check.MistakeUnless(!strings.Contains(field[1], "\x00"), field[0], "has a zero byte"))
	}
	errs = append(errs,
		check.MistakeUnless(set.Role == AnyRole || set.Role == Primary || set.Role == Replica, "role", "want %q or %q", Primary, Replica),
		check.MistakeUnless(set.MaxLag >= 0, "max_lag", "want a positive duration"),
		check.MistakeUnless(set.Query != "" || set.Column == "", "column", "needs a query"),
		check.MistakeUnless(set.Query != "" || !set.hasExpect(), "expect", "needs a query"),
		check.MistakeUnless(len(set.Expect) == 0 || !set.bounds().isSet(), "expect", "want either values, or min and max"),
		set.bounds().mistakes())
	return errors.Join(errs...)
}

// describe adds the kind of check and the settings to id, and returns its text.
func (set *Settings) describe(id *check.Identity, kind string) string {
	id.Word(kind)
	connect.AddRoute(id, set.Route)
	id.Field("proxy_protocol", string(set.Proxy))
	id.Bytes("database", []byte(set.Database))
	id.Digest("password", []byte(set.Password))
	id.Field("password_file", set.PasswordFile.Path)
	id.Field("role", string(set.Role))
	id.Duration("max_lag", set.MaxLag)
	id.Bytes("query", []byte(set.Query))
	id.Field("column", set.Column)
	if len(set.Expect) > 0 {
		id.Field("expect", fmt.Sprintf("%q", set.Expect))
	}
	if set.bounds().isSet() {
		id.Field("expect", showBound(set.Min)+".."+showBound(set.Max))
	}
	id.Bytes("user", []byte(set.User))
	id.Flag("tls", set.TLS)
	tlsclient.AddSettings(id, set.TLSSettings)
	return id.String()
}
