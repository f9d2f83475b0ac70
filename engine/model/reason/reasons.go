package reason

// A row without a text gets all of it from [Reason.With].

// These rules determine the state of a server.
var (
	CheckFailed  = Reason{"check-failed", "", "its checks pass"}
	CheckBroken  = Reason{"check-not-run", "", "its check runs and has a result"}
	Rising       = Reason{"rise", "passing, but not up yet", "its check has passed rise times in a row"}
	Falling      = Reason{"fall", "failing, but not down yet", "its check passes, or has failed fall times in a row"}
	CauseIgnored = Reason{"fall-zero", "failing, but fall is 0 for this cause", "its check passes, or fails with another cause"}
	Isolated     = Reason{"isolation", "failing, but ignored while the director seems isolated", "a server responds, or the hold of isolation is over"}
	Outweighed   = Reason{"check-group", "up although a check of its group is down", "that check passes, or its group fails too"}
	Degraded     = Reason{"degraded", "", "its checks pass without an impairment"}
	OtherRole    = Reason{"other-role", "", "this healthy server takes the role that its check requires"}
	NoPrimary    = Reason{"no-primary", "", "this replica has a primary again"}
	Registry     = Reason{"registry", "", "its registry lists it as healthy"}
	Starting     = Reason{"starting", "", "it has been found healthy"}
	NotNeeded    = Reason{"weak-evidence", "", "the failure ends, or no other server can take its clients"}
	Needed       = Reason{"weak-evidence-needed", "", "the failure ends, or another server can take its clients"}
	HeldDown     = Reason{"hold-down", "", "its hold-down is over"}
	Forced       = Reason{"force", "", "the force expires, or the server is resumed"}
	Drain        = Reason{"drain", "", "it is resumed"}
	Maintenance  = Reason{"maintenance", "", "it is resumed"}
	Closed       = Reason{"closed", "", "the virtual server is reopened"}
	Window       = Reason{"window", "", "the window ends"}
	ListedOut    = Reason{"listed-out", "", "it is listed as active"}
)

// These rules change the weight of a server.
var (
	ZeroWeight   = Reason{"zero-weight", "its declared weight is 0", "it gets another weight"}
	SetWeight    = Reason{"set-weight", "", "that weight is reset or expires"}
	CheckWeight  = Reason{"check-weight", "", "the check asks for another weight"}
	SlowStart    = Reason{"slow-start", "in slow start", "the time of slow_start is over"}
	PolicyWeight = Reason{"policy-weight", "", "the policy function returns another weight"}
)

// These are the choices of the policy, and what applies in their place.
var (
	NotSelected  = Reason{"not-selected", "the policy does not select it", "the policy selects it"}
	Selected     = Reason{"selected", "the policy gives it clients nevertheless", "the policy leaves it out"}
	PolicyFails  = Reason{"policy-fails", "the policy function fails, so its last decision stays in effect", "the function succeeds"}
	Undecided    = Reason{"undecided", "a decision is pending", "that decision applies"}
	Leaving      = Reason{"leaving", "the virtual server is being removed", "it is declared again"}
	Foreign      = Reason{"foreign", "the virtual server belongs to another program", "LuaVS may adopt it"}
	LastResort   = Reason{"last-resort", "its source lists it as shutting down, but it serves as a last resort", "another server can take over"}
	ActiveBackup = Reason{"backup-in-use", "", "a server of a more preferred tier can serve"}
)

// These are the rules of rotation, and what the kernel makes of their result.
var (
	IdleBackup   = Reason{"backup-idle", "", "no server of a more preferred tier can serve"}
	Replacement  = Reason{"replacement", "", "the new servers have their first results"}
	UnusableZero = Reason{"unusable-zero", "", "it is up"}
	Finishing    = Reason{"finishing", "", "its connections finish, or are cut off"}
	Postponed    = Reason{"max-change", "", "a later step of max_change has room for it"}
	WeightDelay  = Reason{"weight-delay", "", "wrr, which restarts at each change, has served a few rounds, or 30 seconds have passed"}
	Rejected     = Reason{"kernel-rejected", "", "the data plane accepts the change"}
	Pinned       = Reason{"vrrp-pin", "", "this director becomes master"}
	AtThreshold  = Reason{"upper-threshold", "it has reached upper_threshold, so the scheduler passes it over", "its connections fall below lower_threshold"}
	Sticky       = Reason{"persistence", "persistence still sends it its known clients", "their persistence expires, or it leaves the IPVS table"}
)

// These say that passive health checks suspend a server, or why they do not although it has failed their test.
var (
	Suspect          = Reason{"suspect", "", "it passes a check; observe gives it weight 0 meanwhile"}
	ObserveMax       = Reason{"observe-max", "not suspended, because observe has reached its max", "it passes a check, or fewer others are suspect"}
	ObserveMinimum   = Reason{"observe-minimum", "not suspended, because the policy needs it for its quorum or minimum", "it passes a check, or more servers are up"}
	ObserveMaxChange = Reason{"observe-max-change", "not suspended, because of max_change", "it passes a check, or the next step of max_change begins"}
)

const notKept = "fail_open does not keep it, because "

// These say that fail_open keeps a server that is down, or why it does not.
var (
	FailOpen           = Reason{"fail-open", "", "it is up, or a healthy server has room"}
	FailOpenVerdict    = Reason{"fail-open-verdict", notKept + "its failure is an explicit verdict", `its check names a late or wrong response as the cause, such as "status"`}
	FailOpenUnreached  = Reason{"fail-open-unreached", notKept + "it does not accept the connections of its check", "it accepts connections"}
	FailOpenPort       = Reason{"fail-open-port", notKept + "the clients' port refuses connections", "that port accepts connections"}
	FailOpenRegistry   = Reason{"fail-open-registry", notKept + "its registry lists it as failing", "its registry lists it as healthy"}
	FailOpenUnsafe     = Reason{"fail-open-unsafe", notKept + "it may not be the primary, which is unsafe for writes", "its check confirms its role"}
	FailOpenRoom       = Reason{"fail-open-room", notKept + "a healthy server has room", "no healthy server has room"}
	FailOpenNotBusy    = Reason{"fail-open-not-busy", notKept + "only a busy server that is in rotation stays alongside healthy ones", "no server is healthy"}
	FailOpenOwnFault   = Reason{"fail-open-own-fault", notKept + "it failed long before the others", "it passes its checks, or nothing else can take the clients"}
	FailOpenSorry      = Reason{"fail-open-sorry", notKept + "no server connects any more, and there is a sorry server", "a check connects again"}
	FailOpenNotChosen  = Reason{"fail-open-not-selected", notKept + "the policy would not select it even if it were up", "the policy selects it"}
	FailOpenWouldEvict = Reason{"fail-open-would-evict", notKept + "the policy would then drop a healthy server", "no server is healthy"}
)
