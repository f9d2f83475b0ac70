package history

// A Kind is what happened. Its text is saved and is part of the JSON form, so it never changes.
type Kind string

// The new state of a server.
const (
	Unknown     Kind = "unknown"
	Up          Kind = "up"
	Down        Kind = "down"
	Standby     Kind = "standby"  // down, but only because it has another role
	Replaced    Kind = "replaced" // a failing primary after a promotion; it may be dead, or restarting as a standby
	Draining    Kind = "draining"
	Maintenance Kind = "maintenance"
)

// Orders of operators. That for maintenance has the name of the state.
const (
	Drain  Kind = "drain"
	Resume Kind = "resume"
	Weight Kind = "weight"
	Add    Kind = "add"
	Remove Kind = "remove"
	Yield  Kind = "yield"

	Force    Kind = "force"
	Unforced Kind = "unforced" // the end of a force, whatever its cause

	Close  Kind = "close"  // of a virtual server, also by a policy or a window
	Reopen Kind = "reopen" // the end of one closure
)

// Events of a policy.
const (
	Start        Kind = "start"
	Reload       Kind = "reload"
	Drift        Kind = "drift"
	Drained      Kind = "drained"
	Isolated     Kind = "isolated"
	Connected    Kind = "connected"
	QuorumLost   Kind = "quorum_lost"
	QuorumGained Kind = "quorum_gained"
	Added        Kind = "added"
	Removed      Kind = "removed"
	Suspect      Kind = "suspect"
	Trusted      Kind = "trusted"
)

// What happens to a VIP or a director.
const (
	Master   Kind = "master"
	Backup   Kind = "backup"
	Unfit    Kind = "unfit"
	Fit      Kind = "fit"
	Problem  Kind = "problem"
	Cleared  Kind = "cleared" // the end of a problem
	Joined   Kind = "joined"
	Left     Kind = "left"
	Abstains Kind = "abstains"
	Votes    Kind = "votes"
)

// What happens to the runs of a job, and to other work of a policy.
const (
	JobFailed      Kind = "job_failed"
	JobMissed      Kind = "job_missed"
	JobSkipped     Kind = "job_skipped"
	JobInterrupted Kind = "job_interrupted"
	JobStarted     Kind = "job_started"   // by an operator
	JobCancelled   Kind = "job_cancelled" // likewise
	Pause          Kind = "pause"         // of a job, a remedy or a window, until a Resume
)

// What a remedy does.
const (
	Remedy        Kind = "remedy"
	RemedyWaiting Kind = "remedy_waiting" // for its backoff, for another repair, or to be in charge
	RemedySkipped Kind = "remedy_skipped"
	RemedyFailed  Kind = "remedy_failed"
)

// What only the history records.
const (
	Change    Kind = "change"    // of the kernel, if no other entry is its cause
	Decided   Kind = "decided"   // a policy function gave a new reason
	Refused   Kind = "refused"   // a policy file was not applied
	Postponed Kind = "postponed" // the reload of an unchanged policy
	Rejected  Kind = "rejected"  // the kernel rejected a change
	Failed    Kind = "failed"    // a policy function or a source
	Lost      Kind = "lost"      // saved state
	Eval      Kind = "eval"      // an operator ran code in a policy
)

// kinds says how the history treats each kind.
var kinds = map[Kind]struct {
	text          string // follows the subject in a sentence
	plural        string // replaces text after several subjects, if it differs
	leadsToChange bool   // the reaction of the service in the kernel is recorded with the entry
	endsOutage    bool
	omitsRepeats  bool  // it describes a lasting state, which each reload reports again
	class         class // unless the entry says who caused it
}{
	Unknown:     {text: "not checked yet"},
	Up:          {text: "came up", leadsToChange: true, endsOutage: true},
	Down:        {text: "went down", leadsToChange: true},
	Standby:     {text: "became a standby", plural: "became standbys", leadsToChange: true, endsOutage: true},
	Replaced:    {text: "was replaced as primary", plural: "were replaced as primary", leadsToChange: true, endsOutage: true},
	Draining:    {text: "draining", leadsToChange: true, endsOutage: true},
	Maintenance: {text: "put in maintenance", leadsToChange: true, endsOutage: true},

	Drain:  {text: "set to drain", class: protected},
	Resume: {text: "resumed", class: protected},
	Weight: {text: "had its weight changed", plural: "had their weights changed", class: protected, leadsToChange: true},
	Add:    {text: "added", class: protected},
	Remove: {text: "removed", class: protected},
	Yield:  {text: "yielded", class: protected},

	Force:    {text: "forced up", class: protected, leadsToChange: true},
	Unforced: {text: "is no longer forced up", plural: "are no longer forced up", class: protected},

	Close:  {text: "closed", class: protected},
	Reopen: {text: "reopened", class: protected},

	Start:        {text: "loaded"},
	Reload:       {text: "reloaded"},
	Drift:        {text: "changed outside LuaVS", leadsToChange: true},
	Drained:      {text: "drained"},
	Isolated:     {text: "isolated"},
	Connected:    {text: "connected"},
	QuorumLost:   {text: "has too few servers up", plural: "have too few servers up", leadsToChange: true},
	QuorumGained: {text: "has enough servers again", plural: "have enough servers again", leadsToChange: true},
	Added:        {text: "joined"},
	Removed:      {text: "left", leadsToChange: true, endsOutage: true},
	Suspect:      {text: "became suspect", leadsToChange: true},
	Trusted:      {text: "is no longer suspect", plural: "are no longer suspect", leadsToChange: true},

	Master:   {text: "is master", plural: "are master"},
	Backup:   {text: "is backup", plural: "are backup"},
	Unfit:    {text: "is ineligible", plural: "are ineligible"},
	Fit:      {text: "is eligible again", plural: "are eligible again"},
	Problem:  {text: "has a problem", plural: "have a problem"},
	Cleared:  {text: "no longer shows a problem", plural: "no longer show a problem"},
	Joined:   {text: "joined"},
	Left:     {text: "left"},
	Abstains: {text: "abstains", plural: "abstain"},
	Votes:    {text: "votes again", plural: "vote again"},

	JobFailed:      {text: "failed", class: ofJobs},
	JobMissed:      {text: "missed its schedule", plural: "missed their schedules", class: ofJobs},
	JobSkipped:     {text: "skipped", class: ofJobs},
	JobInterrupted: {text: "interrupted", class: ofJobs},
	JobStarted:     {text: "started manually", class: protected},
	JobCancelled:   {text: "cancelled", class: protected},
	Pause:          {text: "paused", class: protected},

	Remedy:        {text: "is being repaired by a remedy", plural: "are being repaired by a remedy"},
	RemedyWaiting: {text: "has a remedy pending", plural: "have a remedy pending", omitsRepeats: true},
	RemedySkipped: {text: "is not repaired automatically", plural: "are not repaired automatically"},
	RemedyFailed:  {text: "could not be repaired"},

	Change:    {text: "updated by LuaVS", class: ofChanges, leadsToChange: true},
	Decided:   {text: "follows its policy", plural: "follow their policies", class: ofChanges},
	Refused:   {text: "not applied"},
	Postponed: {text: "will be reloaded later"},
	Rejected:  {text: "not changed, the data plane rejected it", plural: "not changed, the data plane rejected them"},
	Failed:    {text: "had an error"},
	Lost:      {text: "was lost", plural: "were lost", class: protected},
	Eval:      {text: "ran code from luavs eval", class: ofEvals},
}

// IsKnown reports whether k is one of the constants. Other kinds, such as those that a later version has
// saved, are kept and shown by their name.
func (k Kind) IsKnown() bool {
	_, known := kinds[k]
	return known
}
