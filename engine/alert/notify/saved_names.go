package notify

import "regexp"

// recordName matches the start of a notifier's key in the store: its kind and the checksum of its receiver, followed by
// its number among the notifiers that have both in common.
var recordName = regexp.MustCompile(`^(notify\.\w+ [\da-f]{8} )\d`)

// RecordPrefix is the [store.RecordForm] of the records that notifiers keep in a policy's store.
func RecordPrefix(name string) string {
	match := recordName.FindStringSubmatch(name)
	if match == nil {
		return ""
	}
	return match[1]
}
