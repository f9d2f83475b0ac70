package policy

import "strings"

// A libraryRecord describes the names under which a file of the Lua library keeps its state in a policy's store.
type libraryRecord struct {
	prefix string

	// subject follows the prefix. It tells a record from a value of the policy that only begins like one.
	subject string

	// hasLabel is true if other text may come before the subject.
	hasLabel bool
}

// serviceSubject begins the result of tostring(vs).
const serviceSubject = "virtual_server "

// libraryRecords are declared here, and not by the Lua files, because they must also cover a user's copy of a file, and
// the records of a file that the policy no longer loads.
var libraryRecords = []libraryRecord{
	{prefix: "luavs roll/"},
	{prefix: "policy.primary ", subject: serviceSubject, hasLabel: true},
	{prefix: "policy.blue_green ", subject: serviceSubject, hasLabel: true},
	{prefix: "policy.canary ", subject: serviceSubject, hasLabel: true},
	{prefix: "policy.haproxy ", subject: serviceSubject, hasLabel: true},
	{prefix: "keepalived.hooks ", subject: serviceSubject},
	{prefix: "keepalived.scripts ", subject: "INSTANCE "},
	{prefix: "keepalived.scripts ", subject: "GROUP "},
}

func (r libraryRecord) matches(name string) bool {
	rest, hasPrefix := strings.CutPrefix(name, r.prefix)
	if r.hasLabel {
		return hasPrefix && strings.Contains(rest, r.subject)
	}
	return hasPrefix && strings.HasPrefix(rest, r.subject)
}

// libraryRecordPrefix is the [store.RecordForm] of [libraryRecords].
func libraryRecordPrefix(name string) string {
	for _, record := range libraryRecords {
		if record.matches(name) {
			return record.prefix
		}
	}
	return ""
}
