package secret

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// isPublic has the settings of checks that are no secrets: where a check connects, the user name, and what
// the server must answer.
var isPublic = setOf(`
	addr port source interface mark connect_timeout proxy_protocol proxy_for through via
	host path folder name names type service authority database group vhost user bind_dn helo nas_identifier role transport
	server_name verify password_file secret_file alpn min_version warn_before fail_before tls
	version redirects recursion edns count replies interval size ttl timeout dir output_limit convention weight_from weight want
	status degraded_status response_header body body_match json body_limit degraded_latency max_latency
	column expect expect_match expect_hex min_length max_length rcode answer answer_match min_answers max_stratum max_offset max_lag`)

func setOf(words string) map[string]bool {
	set := map[string]bool{}
	for _, word := range strings.Fields(words) {
		set[word] = true
	}
	return set
}

// isKind reports whether a text is the kind of a check, with which its identity begins; or empty,
// for settings alone.
var isKind = regexp.MustCompile(`^[a-z0-9_]*$`).MatchString

// Identity returns the identity of a check with marks in place of secrets. It takes the text as
// 45d910f saved it, so checks are recognized in state of that release.
func Identity(text string) string {
	kind, rest, _ := strings.Cut(text, " ")
	if !isKind(kind) {
		return text
	}
	words := []string{kind}
	var arguments []string // of a program
	for rest != "" {
		var i item
		i, rest = cutItem(rest)
		if kind == "exec" && i.name == "" && len(words) > 1 {
			arguments = append(arguments, i.String())
		} else {
			words = append(words, i.shown(kind, len(words)))
		}
	}
	if len(arguments) > 0 {
		words = slices.Insert(words, 2, "arguments="+Mark(strings.Join(arguments, " ")))
	}
	return strings.Join(words, " ")
}

// An item is a word of an identity, or a setting: name=value.
type item struct {
	name, value string
	quoted      bool
}

// cutItem returns the first item of an identity, and what follows it. Values that would be ambiguous
// are in quotes; a name may contain another one, as in header=Cookie=sha256:...
func cutItem(text string) (i item, rest string) {
	end := strings.IndexAny(text+" ", ` "`)
	word := text[:end]
	if at := strings.LastIndexByte(word, '='); at >= 0 {
		i.name, word = word[:at], word[at+1:]
	}
	i.value = word
	if !strings.HasPrefix(text[end:], `"`) {
		return i, strings.TrimPrefix(text[end:], " ")
	}
	quoted, err := strconv.QuotedPrefix(text[end:])
	if err != nil { // not ours: all of it is one value
		quoted = strconv.Quote(text[end:])
		text = text[:end] + quoted
	}
	i.value, _ = strconv.Unquote(quoted)
	i.quoted = true
	return i, strings.TrimPrefix(text[end+len(quoted):], " ")
}

func (i item) String() string {
	text := i.value
	if i.quoted {
		text = strconv.Quote(text)
	}
	if i.name != "" {
		return i.name + "=" + text
	}
	return text
}

// shown returns the item, with a mark in place of what may be secret. It is at a place in the identity
// of a check of a kind.
func (i item) shown(kind string, place int) string {
	isAnswer := i.value == "true" || i.value == "false"
	header, _, isHeader := strings.Cut(i.value, ": ")
	isHTTP := kind == "http" || kind == "https"
	switch {
	case i.name == "path" && kind != "file", i.name == "" && place == 2 && isHTTP:
		i.value = Path(i.value)
		return i.String()
	case i.name == "", isAnswer, isPublic[i.name] && !isDigest(i.value):
		return i.String()
	case i.name == "header" && isHeader:
		i.name += "=" + header
	}
	return i.name + "=" + Mark(i.value)
}
