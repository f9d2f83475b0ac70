package assess

// A Condition is how a virtual server, or the director, is for clients.
type Condition string

// The conditions.
const (
	Bad  Condition = "bad"  // clients are affected
	Warn Condition = "warn" // clients are served, but something is wrong
	Hand Condition = "hand" // nothing but drains and maintenance
	Well Condition = "well"
)

// Conditions are all of them, the worst first.
var Conditions = []Condition{Bad, Warn, Hand, Well}
