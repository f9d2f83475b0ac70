package settings

import (
	"crypto/tls"
	"fmt"
	"strings"
	"time"

	"luavs/checks"
	"luavs/checks/regularfile"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
)

// tlsVersions are the words for versions of TLS.
var tlsVersions = map[string]uint16{
	"": 0, "1.0": tls.VersionTLS10, "1.1": tls.VersionTLS11, "1.2": tls.VersionTLS12, "1.3": tls.VersionTLS13,
}

// ReadTLSSettings reads the TLS settings of a check, with its demands on certificates.
func ReadTLSSettings(f *args.Fields) checks.TLSSettings {
	set := ReadTrust(f)
	set.ALPN = f.Strings("alpn")
	set.WarnBefore = f.Duration("warn_before", 0, time.Minute)
	set.FailBefore = f.Duration("fail_before", 0, time.Minute)
	return set
}

// ReadTrust reads which servers a TLS client trusts, and the client's own certificate.
func ReadTrust(f *args.Fields) checks.TLSSettings {
	return checks.TLSSettings{
		ServerName:         f.String("server_name", ""),
		InsecureSkipVerify: !f.Bool("verify", true),
		RootCAs:            readPEM(f, "roots"),
		Certificate:        readPEM(f, "certificate"),
		Key:                readPEM(f, "key"),
		MinVersion:         tlsVersions[f.Enum("min_version", "", "1.0", "1.1", "1.2", "1.3")],
	}
}

// MaxPEM bounds a file of certificates, in bytes: the system's have 250 KB.
const MaxPEM = 1 << 20

// readPEM reads certificates or a key: PEM text, or the absolute path of a PEM file.
func readPEM(f *args.Fields, name string) []byte {
	text := f.String(name, "")
	if !strings.HasPrefix(text, "/") {
		return []byte(text)
	}
	if host.IsSimulated(f.State()) {
		return nil // a test needs none, and runs where the keys are not
	}
	data, err := regularfile.Read(text, MaxPEM)
	if err == nil && len(data) == 0 {
		err = fmt.Errorf("%s is empty", text)
	}
	if err != nil {
		f.Mistake(name, "%v", err)
	}
	return data
}
