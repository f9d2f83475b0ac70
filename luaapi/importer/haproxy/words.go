package haproxy

import (
	"encoding/hex"
	"errors"
	"strings"
	"unicode"
)

// split returns the words of a line and its comment. Between single quotes, each byte stands for itself.
func split(line string) (words []string, comment string, err error) {
	var word []byte
	quote := byte(0)
	end := func() {
		if word != nil {
			words, word = append(words, string(word)), nil
		}
	}
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case c == '\\' && quote != '\'':
			meant, length := escape(line[i+1:], quote)
			word, i = append(word, meant), i+length
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			if quote = c; word == nil {
				word = []byte{}
			}
		case quote == 0 && c == '#':
			comment, i = line[i:], len(line)
		case quote == 0 && (c == ' ' || c == '\t'):
			end()
		default:
			if quote == '"' && c == '$' && i+1 < len(line) && (line[i+1] == '{' || line[i+1] == '_' || unicode.IsLetter(rune(line[i+1]))) {
				err = errors.New("has a variable of HAProxy's environment: write its value")
			}
			word = append(word, c)
		}
	}
	if end(); quote != 0 {
		err = errors.New("a quote is not closed")
	}
	return words, comment, err
}

// escape returns the byte that a backslash before text stands for, and how much of text belongs to it. An
// unknown escape stays as it is, for regular expressions.
func escape(text string, quote byte) (meant byte, length int) {
	if text == "" {
		return '\\', 0
	}
	if i := strings.IndexByte(`rnt #\'"`, text[0]); i >= 0 {
		return "\r\n\t #\\'\""[i], 1
	}
	if text[0] == '$' && quote != 0 {
		return '$', 1
	}
	if b, _ := hex.DecodeString(text[1:min(3, len(text))]); text[0] == 'x' && len(b) == 1 {
		return b[0], 3
	}
	return '\\', 0
}

// among reports whether a word is in a list of words with spaces between them.
func among(word, list string) bool {
	for known := range strings.FieldsSeq(list) {
		if known == word {
			return true
		}
	}
	return false
}
