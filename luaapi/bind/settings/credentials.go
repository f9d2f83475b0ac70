package settings

import (
	"net/url"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/credential"
	"luavs/checks/httpcheck"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

// FileSuffix makes the name of a secret's field that of the field with its file.
const FileSuffix = "_file"

// ReadSecret reads a field such as password, and the field with a file in its place. A policy needs the
// same permission as for file.read, because it chooses who gets the content.
func ReadSecret(f *args.Fields, name string) (inline string, file credential.SecretFile) {
	field := name + FileSuffix
	inline, path := f.String(name, ""), f.String(field, "")
	if path == "" {
		return inline, credential.SecretFile{}
	}
	if inline != "" {
		f.Mistake(field, "want one of %s and %s, not both", name, field)
	}
	file = credential.SecretFile{Field: field, Path: path, Token: name == "bearer"}
	h := host.Of(f.State()) // nil for the operator's own flags
	if h != nil {
		allowed, err := h.File(path)
		if err != nil {
			f.Mistake(field, "%v", err)
			return "", credential.SecretFile{}
		}
		file.Reader = allowed
		file.Optional = h.Mocks != nil // a test needs no secret, and runs where it is not
	}
	if h == nil || h.Loading.Load() {
		NoteCredential(f.State(), CredentialFile{Path: path, IsSecret: true})
		_, err := RequireCredential(f.State(), path, file.Mistake)
		NoteSettings(f, err)
	}
	return "", file
}

// ReadAuth reads the credentials for HTTP: auth, bearer and bearer_file.
func ReadAuth(f *args.Fields) httpcheck.Auth {
	auth := ReadUser(f, "auth")
	auth.Bearer, auth.BearerFile = ReadSecret(f, "bearer")
	if auth.BearerFile.IsSet() && f.Has("auth") {
		f.Mistake("bearer_file", "want one of auth, bearer and bearer_file, not several")
	}
	return auth
}

// ReadUser reads a field that is a table with a user and a password.
func ReadUser(f *args.Fields, name string) (auth httpcheck.Auth) {
	if sub := f.Sub(name); sub != nil {
		auth.User = sub.String("user", "")
		auth.Password, auth.PasswordFile = ReadSecret(sub, "password")
	}
	return auth
}

// RequireUser returns the credentials that were read from a field. If the field is a table without a
// user, it notes that and returns none.
func RequireUser(f *args.Fields, name string, auth httpcheck.Auth) httpcheck.Auth {
	if auth.User != "" {
		return auth
	}
	if _, isTable := f.Value(name).(*lua.LTable); !isTable {
		return auth
	}
	f.Sub(name).Mistake("user", "is missing")
	return httpcheck.Auth{}
}

// ReadStrictAuth is [ReadAuth], but also rejects auth without a user, or together with bearer.
func ReadStrictAuth(f *args.Fields) httpcheck.Auth {
	auth := RequireUser(f, "auth", ReadAuth(f))
	if auth.User != "" && auth.Bearer != "" {
		f.Mistake("bearer", "want one of auth and bearer, not both")
		return httpcheck.Auth{}
	}
	return auth
}

// ReadProxy reads the URL of a proxy for HTTP requests, and returns nil if there is none.
func ReadProxy(f *args.Fields) *url.URL {
	text := f.String("proxy", "")
	if text == "" {
		return nil
	}
	if err := CheckURL(text, "http://10.0.0.5:3128", "http", "https", "socks5"); err != nil {
		f.Mistake("proxy", "%v", err)
	}
	proxy, _ := url.Parse(text) // CheckURL has reported any error
	return proxy
}
