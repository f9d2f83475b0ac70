package tlsclient

import (
	"bytes"
	"crypto/tls"
	"errors"
	"slices"
	"strings"
	"time"

	"luavs/checks/check"
)

// TLSSettings say how a client uses TLS and which certificates it accepts. The zero
// TLSSettings accept a certificate for the address of the server, issued by an
// authority that this machine trusts, over TLS 1.2 or later.
type TLSSettings struct {
	ServerName         string        // the name for SNI and the certificate; the address of the server if empty
	InsecureSkipVerify bool          // accept any certificate
	RootCAs            []byte        // PEM, authorities to trust instead of those of the system
	Certificate        []byte        // PEM, the client certificate; those of its authorities may follow
	Key                []byte        // PEM, the key of Certificate, unless that contains it
	ALPN               []string      // protocols to offer, in order of preference (RFC 7301)
	MinVersion         uint16        // such as tls.VersionTLS13; 0 is TLS 1.2
	WarnBefore         time.Duration // a certificate that expires within this time is Degraded
	FailBefore         time.Duration // a certificate that expires within this time is a Fail
	SkipName           bool          // verify the authority of the certificate, but not its name
	Files              Files         // to follow
	AwaitsFiles        bool          // unusable Files are no mistake: connections fail until they are repaired
}

// Files are the paths of PEM files, each of which may be empty. A client reads them for each connection.
// If the field of the same name in [TLSSettings] is set too, it is what the file held at first.
type Files struct{ RootCAs, Certificate, Key string }

// Mistakes joins all that is wrong with the settings, each on a line of its own that
// begins with the name of the setting in a policy.
func Mistakes(set TLSSettings) error {
	_, err := Open(set)
	return err
}

// optionMistakes returns the mistakes that do not concern certificates.
func optionMistakes(set TLSSettings) error {
	isKnownVersion := tls.VersionTLS10 <= set.MinVersion && set.MinVersion <= tls.VersionTLS13
	errs := []error{
		check.BadValueUnless(check.IsVisibleASCII(set.ServerName), "server_name", set.ServerName, "want a name or an address"),
		check.BadValueUnless(set.MinVersion == 0 || isKnownVersion, "min_version", tls.VersionName(set.MinVersion),
			"want TLS 1.0 to 1.3"),
		check.BadValueUnless(set.WarnBefore >= 0, "warn_before", set.WarnBefore, "want 0 or more"),
		check.BadValueUnless(set.FailBefore >= 0, "fail_before", set.FailBefore, "want 0 or more"),
		check.BadValueUnless(set.WarnBefore == 0 || set.WarnBefore > set.FailBefore, "warn_before", set.WarnBefore,
			"want more than fail_before %v", set.FailBefore),
	}
	for _, p := range set.ALPN {
		errs = append(errs, check.BadValueUnless(p != "" && len(p) < 256, "alpn", p, "want 1 to 255 bytes"))
	}
	return errors.Join(errs...)
}

// Config returns the configuration for a connection that is made now. The error lists every
// mistake, each on a line of its own that begins with the name of the setting in a policy.
func (set TLSSettings) Config() (*tls.Config, error) {
	c, err := Open(set)
	if err != nil {
		return nil, err
	}
	credentials := c.Credentials()
	if err := credentials.err(); err != nil {
		return nil, err
	}
	return c.ConfigWith(credentials), nil
}

// cipherSuites are those that a client offers: also the old ones that crypto/tls leaves out by
// default, with RSA key exchange, CBC or 3DES. Some servers have no other, and their clients reach
// them. A server chooses them only if it wants to. RC4 is not among them.
var cipherSuites = suitesWithoutRC4()

func suitesWithoutRC4() (ids []uint16) {
	for _, s := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
		if !strings.Contains(s.Name, "RC4") {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

// Open returns a client, or the [Mistakes] of the settings.
func Open(set TLSSettings) (*Client, error) {
	return new(Cache).Client(set)
}

// NewClient returns a client for settings without [Mistakes].
func NewClient(set TLSSettings) *Client {
	s, _ := openSources(set) // a client with invalid sources accepts no server
	return newClient(set, s)
}

func newClient(set TLSSettings, s sources) *Client {
	return &Client{
		serverName: set.ServerName,
		alpn:       slices.Clone(set.ALPN),
		minVersion: set.MinVersion,
		skipVerify: set.InsecureSkipVerify,
		sources:    s,
		skipName:   set.SkipName,
		warnBefore: set.WarnBefore,
		failBefore: set.FailBefore,
	}
}

// Clone returns a copy of the settings that shares no memory with them.
func Clone(set TLSSettings) TLSSettings {
	set.RootCAs, set.Certificate, set.Key = bytes.Clone(set.RootCAs), bytes.Clone(set.Certificate), bytes.Clone(set.Key)
	set.ALPN = slices.Clone(set.ALPN)
	return set
}

// AddSettings adds the settings to an identity, certificates and keys as digests. Those include the paths, because two
// files that are equal now may differ later.
func AddSettings(id *check.Identity, set TLSSettings) {
	id.Field("server_name", set.ServerName)
	id.Flag("verify=false", set.InsecureSkipVerify)
	id.Flag("verify_name=false", set.SkipName)
	id.Digest("roots", append([]byte(set.Files.RootCAs), set.RootCAs...))
	id.Digest("certificate", append([]byte(set.Files.Certificate), set.Certificate...))
	id.Digest("key", append([]byte(set.Files.Key), set.Key...))
	for _, p := range set.ALPN {
		id.Field("alpn", p)
	}
	if set.MinVersion != 0 {
		id.Field("min_version", tls.VersionName(set.MinVersion))
	}
	if set.WarnBefore > 0 {
		id.Duration("warn_before", set.WarnBefore)
	}
	if set.FailBefore > 0 {
		id.Duration("fail_before", set.FailBefore)
	}
}
