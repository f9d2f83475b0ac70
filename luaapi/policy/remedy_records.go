package policy

import "regexp"

const (
	// remedyKeyPattern matches the result of [remedyIdentity.prefix].
	remedyKeyPattern = `remedy(?: once)?/(?:\d+(?:\+\w+)*|named .+?)/`

	// remedySubjectPattern matches the name of a remedy's case, which is an IPv4 or IPv6 address or one of a few phrases.
	remedySubjectPattern = `\d+\.\d+\.\d+\.\d+|\[?[\da-f]*:[\da-f]*:|virtual_server |vip |firewall mark$|policy$`
)

var remedyRecordName = regexp.MustCompile(`^(` + remedyKeyPattern + `)(?:` + remedySubjectPattern + `)`)

// remedyRecordPrefix is the [store.RecordForm] of the records in which remedies count their runs.
func remedyRecordPrefix(name string) string {
	match := remedyRecordName.FindStringSubmatch(name)
	if match == nil {
		return ""
	}
	return match[1]
}
