package jsonscan

import "strings"

// A byteSet answers with one memory access, which matters in the loops that see every byte of a text.
type byteSet [256]bool

var (
	isSpace = byteSet{' ': true, '\t': true, '\r': true, '\n': true}

	// isPlain has the bytes that stand for themselves in a string.
	isPlain = func() (set byteSet) {
		for c := int(' '); c < len(set); c++ {
			set[c] = c != '"' && c != '\\'
		}
		return set
	}()
)

// tokenLength returns the length of the token at the start of a text. Like the other functions of this file, it
// returns 0 if there is no valid one.
func tokenLength(text string) int {
	if text == "" {
		return 0
	}
	switch text[0] {
	case '"':
		return stringLength(text)
	case '[', '{':
		return 1
	case 't':
		return wordLength(text, "true")
	case 'f':
		return wordLength(text, "false")
	case 'n':
		return wordLength(text, "null")
	}
	return numberLength(text)
}

func wordLength(text, word string) int {
	if !strings.HasPrefix(text, word) {
		return 0
	}
	return len(word)
}

func stringLength(text string) int {
	for i := 1; i < len(text); {
		if isPlain[text[i]] {
			i++
			continue
		}
		if text[i] == '"' {
			return i + 1
		}
		length := escapeLength(text[i:])
		if length == 0 {
			return 0
		}
		i += length
	}
	return 0
}

func escapeLength(text string) int {
	const short, long = len(`\n`), len(`\u00e9`)
	switch {
	case len(text) < short || text[0] != '\\':
		return 0
	case strings.IndexByte(`"\/bfnrt`, text[1]) >= 0:
		return short
	case len(text) >= long && text[1] == 'u' && isHex(text[short:long]):
		return long
	}
	return 0
}

func isHex(text string) bool { return strings.Trim(text, "0123456789abcdefABCDEF") == "" }

// numberLength follows RFC 8259, section 6.
func numberLength(text string) int {
	rest := strings.TrimPrefix(text, "-")
	rest, isValid := strings.CutPrefix(rest, "0")
	if !isValid {
		rest, isValid = cutDigits(rest)
	}
	if isValid && strings.HasPrefix(rest, ".") {
		rest, isValid = cutDigits(rest[1:])
	}
	if isValid && startsWith(rest, 'e', 'E') {
		rest, isValid = cutExponent(rest[1:])
	}
	if !isValid {
		return 0
	}
	return len(text) - len(rest)
}

func cutExponent(text string) (rest string, found bool) {
	if startsWith(text, '+', '-') {
		text = text[1:]
	}
	return cutDigits(text)
}

func cutDigits(text string) (rest string, found bool) {
	i := 0
	for i < len(text) && '0' <= text[i] && text[i] <= '9' {
		i++
	}
	return text[i:], i > 0
}

func startsWith(text string, either, or byte) bool {
	if text == "" {
		return false
	}
	return text[0] == either || text[0] == or
}
