package request

// The verbs that the engine carries out. They have no type of their own, because [Command.Do] is a string.
const (
	DoDrain       = "drain"
	DoMaintenance = "maintenance"
	DoResume      = "resume"
	DoWeight      = "weight"
	DoAdd         = "add"
	DoRemove      = "remove"
	DoForce       = "force"
	DoClose       = "close"
	DoReopen      = "reopen"
)

// DoYield is the verb of a command for a VIP, not for a server. The daemon passes it to VRRP instead of the engine.
const DoYield = "yield"

// verbs has the verbs that the engine carries out, with the optional fields that each accepts or requires.
var verbs = []struct {
	name   string
	fields verbFields
}{
	{DoDrain, takesSeveral | takesOwner | takesFor | takesDeadline | takesKeep},
	{DoMaintenance, takesSeveral | takesOwner | takesFor | takesDeadline | takesKeep},
	{DoResume, takesSeveral | takesOwner | takesRepeat},
	{DoWeight, takesFor | takesWeight | needsWeight},
	{DoForce, takesSeveral | takesFor},
	{DoAdd, takesWeight | takesName},
	{DoRemove, takesNothing},
	{DoClose, needsService | takesFor | takesDeadline | takesKeep},
	{DoReopen, needsService | takesRepeat},
}

// verbFields is a set of rules for the optional fields of a [Command].
type verbFields uint

const (
	takesDeadline verbFields = 1 << iota
	takesSeveral
	takesOwner
	takesFor
	takesKeep
	takesRepeat
	takesName
	takesWeight
	needsWeight
	// needsService is for a verb that applies to whole virtual servers, and so takes no server.
	needsService

	takesNothing verbFields = 0
)

func (f verbFields) has(rule verbFields) bool { return f&rule != 0 }

// Verbs returns the verbs that the engine carries out.
func Verbs() []string {
	var all []string
	for _, v := range verbs {
		all = append(all, v.name)
	}
	return all
}

func fieldsOf(verb string) (fields verbFields, isKnown bool) {
	for _, v := range verbs {
		if v.name == verb {
			return v.fields, true
		}
	}
	return takesNothing, false
}
