package stdlib

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
	"unicode"

	"luavs/luaapi/bind/args"
)

// httpLayout is the date of HTTP (RFC 9110, 5.6.7), which is always in UTC.
const httpLayout = http.TimeFormat

// lenientMailLayout parses the date of a mail, whose day has one or two digits (RFC 5322, 3.3).
const lenientMailLayout = "Mon, 2 Jan 2006 15:04:05 -0700"

// lenientFraction parses a fraction of a second with any number of digits.
const lenientFraction = ".999999"

// namedLayout returns Go's layout for a name such as "rfc3339"; empty if there is none.
func namedLayout(name string) string {
	switch name {
	case "rfc3339":
		return time.RFC3339
	case "http":
		return httpLayout
	case "mail":
		return time.RFC1123Z // RFC 5322
	}
	return ""
}

// goVerb returns Go's form of a letter of os.date and strftime.
func goVerb(letter byte) string {
	pairs := "Y2006 y06 m01 bJan BJanuary d02 e_2 j002 aMon AMonday H15 I03 M04 S05 pPM z-0700 ZMST f000000 F2006-01-02 T15:04:05 %%"
	for pair := range strings.FieldsSeq(pairs) {
		if pair[0] == letter {
			return pair[1:]
		}
	}
	return ""
}

// goLayout returns Go's form of a layout: a name, or letters after percent signs.
func goLayout(text string) (string, error) {
	if layout := namedLayout(text); layout != "" {
		return layout, nil
	}
	if !strings.Contains(text, "%") {
		return "", fmt.Errorf(`want "rfc3339", "http", "mail" or a layout such as "%%Y-%%m-%%d %%H:%%M:%%S", got %.60q%s`, text, args.Hint(text, []string{"rfc3339", "http", "mail"}))
	}
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		if text[i] != '%' {
			if err := checkLiteral(text[i]); err != nil {
				return "", err
			}
			b.WriteByte(text[i])
			continue
		}
		i++
		if i == len(text) {
			return "", errors.New("the layout ends with a single %")
		}
		if text[i] == 'f' && !strings.HasSuffix(b.String(), ".") {
			return "", errors.New("%f, the microseconds, comes after a point: %S.%f")
		}
		c := goVerb(text[i])
		if c == "" {
			return "", fmt.Errorf("unknown %%%c in the layout", text[i])
		}
		b.WriteString(c)
	}
	return b.String(), nil
}

// checkLiteral returns an error for characters with a meaning in Go's layouts: digits and
// letters, except T and Z.
func checkLiteral(c byte) error {
	isWordPart := unicode.IsLetter(rune(c)) || unicode.IsDigit(rune(c)) || c == '_'
	if c == 'T' || c == 'Z' || c == 'h' || !isWordPart {
		return nil
	}
	return fmt.Errorf("%q in a layout has to be a letter after %%", c)
}
