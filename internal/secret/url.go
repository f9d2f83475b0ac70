package secret

import (
	"regexp"
	"strings"
)

// wordPattern matches a part of a path that consists of words, such as health-check or Status.aspx.
var wordPattern = regexp.MustCompile(`^([A-Z]?[a-z]+[-_.]?)*$`)

// Parts of a path up to maxShort bytes are shown, whatever they are; words up to maxWord bytes.
const (
	maxShort = 7
	maxWord  = 40
)

func part(text string) string {
	if len(text) <= maxShort {
		return text
	}
	if len(text) <= maxWord && wordPattern.MatchString(text) {
		return text
	}
	return Mark(text)
}

// Path returns the path of a URL, perhaps with a query, with marks in place of what may be a token:
// values of the query, and parts of the path that are neither short nor words.
func Path(text string) string {
	path, query, hasQuery := strings.Cut(text, "?")
	parts := strings.Split(path, "/")
	for i := range parts {
		parts[i] = part(parts[i])
	}
	path = strings.Join(parts, "/")
	if !hasQuery {
		return path
	}
	fields := strings.Split(query, "&")
	for i, field := range fields {
		name, value, _ := strings.Cut(field, "=")
		fields[i] = part(name)
		if value != "" {
			fields[i] += "=" + Mark(value)
		}
	}
	return path + "?" + strings.Join(fields, "&")
}

// URL returns a URL with marks as in [Path], and in place of a user and password.
func URL(text string) string {
	scheme, rest, ok := strings.Cut(text, "://")
	if !ok {
		return Mark(text)
	}
	return scheme + "://" + hostAndPath(rest)
}

// beforeHost matches what precedes the host of a URL, whose scheme may be left out (RFC 3986, 4.2).
var beforeHost = regexp.MustCompile(`^([A-Za-z][A-Za-z0-9+.-]*:)?//`)

// Location is [URL] for the target of a redirect, which may be relative. It often repeats the query of the request.
func Location(text string) string {
	prefix := beforeHost.FindString(text)
	if prefix == "" {
		return Path(text)
	}
	return prefix + hostAndPath(text[len(prefix):])
}

// hostAndPath redacts what follows the two slashes of a URL.
func hostAndPath(text string) string {
	end := strings.IndexAny(text+"/", "/?#")
	host := text[:end]
	if at := strings.LastIndexByte(host, '@'); at >= 0 {
		host = Mark(host[:at]) + host[at:]
	}
	return host + Path(text[end:])
}

// Source returns the identity of a source of servers, as 45d910f saved it, with its URL as [URL] has
// it.
func Source(id string) string {
	if address, ok := strings.CutPrefix(id, "http "); ok {
		return "http " + URL(address)
	}
	return id
}
