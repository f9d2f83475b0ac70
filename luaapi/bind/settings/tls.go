package settings

import (
	"crypto/tls"
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/checks/credential"
	"luavs/checks/tlsclient"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/vm"
)

// tlsVersions are the words for versions of TLS.
var tlsVersions = map[string]uint16{
	"": 0, "1.0": tls.VersionTLS10, "1.1": tls.VersionTLS11, "1.2": tls.VersionTLS12, "1.3": tls.VersionTLS13,
}

// ReadTLSSettings reads the TLS settings of a check, with its demands on certificates.
func ReadTLSSettings(f *args.Fields) tlsclient.TLSSettings {
	set := ReadTrust(f)
	set.ALPN = f.Strings("alpn")
	set.WarnBefore = f.Duration("warn_before", 0, time.Minute)
	set.FailBefore = f.Duration("fail_before", 0, time.Minute)
	return set
}

// ReadTrust reads which servers a TLS client trusts, and the client's own certificate. It is for
// declarations, and reads the files too, because their content is part of a check's identity.
func ReadTrust(f *args.Fields) tlsclient.TLSSettings {
	set := ReadTrustFields(f)
	if excuseFiles(f, set) {
		set.AwaitsFiles = true
		return set
	}
	set.RootCAs = loadPEM(f, "roots", set.RootCAs, &set.Files.RootCAs)
	set.Certificate = loadPEM(f, "certificate", set.Certificate, &set.Files.Certificate)
	set.Key = loadPEM(f, "key", set.Key, &set.Files.Key)
	files := set.Files
	if h := host.Of(f.State()); h != nil && files != (tlsclient.Files{}) && !h.TLS.IsDeclared(files) {
		h.TLS.Declare(set)
		vm.Of(f.State()).Undo().Add(func() { h.TLS.Retract(files) })
	}
	return set
}

// excuseFiles reports whether the TLS files of a declaration are unusable, and the policy is to run without them.
func excuseFiles(f *args.Fields, set tlsclient.TLSSettings) bool {
	paths := []string{set.Files.RootCAs, set.Files.Certificate, set.Files.Key}
	paths = slices.DeleteFunc(paths, func(path string) bool { return path == "" })
	key := strings.Join(paths, " and ")
	if key == "" || !ExcusesCredential(f.State(), key) {
		return false
	}
	files := tlsclient.TLSSettings{RootCAs: set.RootCAs, Certificate: set.Certificate, Key: set.Key, Files: set.Files}
	verify := func() error {
		if err := tlsclient.Mistakes(files); err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
		return nil
	}
	// Files that are usable now are not required here, because the policy's TLS cache reports if they break later.
	if verify() == nil {
		return false
	}
	isExcused, _ := RequireCredential(f.State(), key, verify)
	return isExcused
}

// TrustFields are the names of the fields that [ReadTrustFields] reads.
var TrustFields = []string{"server_name", "verify", "verify_name", "roots", "certificate", "key", "min_version"}

// ReadTrustFields is [ReadTrust] without reading any file.
func ReadTrustFields(f *args.Fields) tlsclient.TLSSettings {
	set := tlsclient.TLSSettings{
		ServerName:         f.String("server_name", ""),
		InsecureSkipVerify: !f.Bool("verify", true),
		SkipName:           !f.Bool("verify_name", true),
	}
	set.RootCAs, set.Files.RootCAs = readPEM(f, "roots")
	set.Certificate, set.Files.Certificate = readPEM(f, "certificate")
	set.Key, set.Files.Key = readPEM(f, "key")
	set.MinVersion = tlsVersions[f.Enum("min_version", "", "1.0", "1.1", "1.2", "1.3")]
	if set.SkipName && !set.InsecureSkipVerify && f.String("roots", "") == "" {
		f.Mistake("verify_name", "false needs roots, because anybody can get a certificate from a public CA")
	}
	return set
}

// MaxPEM bounds a file of certificates, in bytes.
const MaxPEM = credential.MaxPEM

// readPEM reads certificates or a key: PEM text, or the absolute path of a PEM file.
func readPEM(f *args.Fields, name string) (text []byte, path string) {
	value := f.String(name, "")
	switch {
	case !strings.HasPrefix(value, "/"):
		return []byte(value), ""
	case host.IsSimulated(f.State()):
		return nil, "" // a test needs none, and runs where the keys are not
	}
	hasKey := name == "key"
	if name == "certificate" {
		hasKey = !f.Has("key")
	}
	NoteCredential(f.State(), CredentialFile{Path: value, IsSecret: hasKey})
	return nil, value
}

// loadPEM returns the text of a field, or the content of its file. It clears the path of a file that it
// cannot read, so that the error is reported only once.
func loadPEM(f *args.Fields, name string, text []byte, path *string) []byte {
	text, err := credential.PEM{Text: text, Path: *path}.Read()
	if err != nil {
		f.Mistake(name, "%v", err)
		*path = ""
	}
	return text
}
