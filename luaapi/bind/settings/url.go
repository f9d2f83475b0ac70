package settings

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// isScheme reports whether a lower-case text may be the scheme of a URL, and is no secret.
var isScheme = regexp.MustCompile(`^[a-z0-9+]{1,10}$`).MatchString

// CheckURL returns an error unless text is a URL with a host and one of some schemes. The error shows a
// good one. It does not quote the text, which may contain a password or token.
func CheckURL(text, good string, schemes ...string) error {
	problem := ""
	scheme, _, hasScheme := strings.Cut(text, "://")
	scheme = strings.ToLower(scheme)
	u, err := url.Parse(text)
	switch {
	case !hasScheme:
		problem = "has no " + schemes[0] + "://"
	case !slices.Contains(schemes, scheme) && isScheme(scheme):
		problem = "begins with " + scheme + "://"
	case !slices.Contains(schemes, scheme):
		problem = "does not begin with " + schemes[0] + "://"
	case err != nil:
		problem = "is not valid"
	case u.Hostname() == "":
		problem = "has no host"
	default:
		return nil
	}
	return fmt.Errorf("want an address such as %q; this one %s", good, problem)
}
