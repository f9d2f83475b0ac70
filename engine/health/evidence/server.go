package evidence

import "luavs/engine/model/reason"

// Each stage is one question about a server that has failed, and has a type with the facts that its rules may read.
// [Doubt] and [Respond] concern a server alone, and are asked when it is updated. The others also depend on its service.

// Doubt asks whether a failure of a kind in [model.Doubt] is all that speaks against the server.
type Doubt struct {
	// HasWorked is true if the server's own checks are up, or have found nothing but too many connections since they were.
	HasWorked bool
	// A failure in the registry is fresh unless it is weak evidence itself.
	HasFreshRegistryFailure bool
	IsHeldDown              bool
}

// Judge applies doubtRules.
func (d Doubt) Judge() (Ruling, reason.Reason) { return doubtRules.judge(d) }

// Need asks whether a doubted server counts as up.
type Need struct {
	// HasSuccessor is true if a standby has been promoted in the server's place.
	HasSuccessor bool
	// CouldGetClients is true if it has a weight, and is neither drained nor in maintenance.
	CouldGetClients bool
	IsActivePrimary bool
}

// Judge applies needRules.
func (n Need) Judge() (Ruling, reason.Reason) { return needRules.judge(n) }

// Respond asks whether a server that is down responds well enough for fail_open.
type Respond struct {
	FailsInRegistry bool
	MayNotBePrimary bool
	IsPortClosed    bool
	// IsOnlyLateOrWrong is true if the checks would be up but for the late or wrong responses that the service's
	// [model.FailOpenScope] covers. IsUnreached is true if a check has had no response at all.
	IsOnlyLateOrWrong bool
	IsUnreached       bool
}

// Judge applies respondRules.
func (r Respond) Judge() (Ruling, reason.Reason) { return respondRules.judge(r) }

// Offer asks whether the policy decides again with such a server up, given what it has selected without them.
type Offer struct {
	IsBusy      bool
	GetsClients bool
	// FailedTogether is false if the server has a fault of its own.
	FailedTogether bool

	// These describe the virtual server after the first decision. SomeConnect is true if the checks still connect to a
	// server that has failed together with others.
	Selected           Selection
	SomeFailedTogether bool
	SomeConnect        bool
	HasSorryServer     bool
}

// Judge applies offerRules.
func (o Offer) Judge() (Ruling, reason.Reason) { return offerRules.judge(o) }

// A Selection names the best servers to which a decision gives clients.
type Selection uint8

// The selections, from worst to best. A sorry server does not count.
const (
	NoneHealthy Selection = iota
	OnlyForced
	HealthyButBusy
	HealthyWithRoom
)

func (o Offer) someAreHealthy() bool { return o.Selected >= HealthyButBusy }

func (o Offer) yieldsToSorryServer() bool {
	return o.HasSorryServer && o.Selected == NoneHealthy && !o.SomeConnect
}

func (o Offer) hasOnlyLastResorts() bool { return !o.someAreHealthy() && !o.SomeFailedTogether }

// Accept asks whether that second decision applies, and describes it. The answer holds for all offered servers.
type Accept struct {
	SelectsUnsafeWriter bool
	SelectsFailed       bool
	DropsHealthy        bool
}

// Judge applies acceptRules.
func (a Accept) Judge() (Ruling, reason.Reason) { return acceptRules.judge(a) }

// A Ruling says what becomes of the failure of a server.
type Ruling uint8

const (
	// Stands means that the failure counts.
	Stands Ruling = iota

	// Distrusted means that the failure counts for as long as it lasts, even if the server is needed later.
	Distrusted

	// SparedIfNeeded means that the failure counts only if enough other servers can take the clients.
	SparedIfNeeded

	// Spared means that the stage has no objection to the server getting clients.
	Spared
)

// serverRules are the rules of the stage whose facts have the type F.
type serverRules[F any] []serverRule[F]

type serverRule[F any] struct {
	name   string
	ruling Ruling

	// reason is what luavs why says of a server that ends up without clients. It is [reason.None] if the server's state
	// or a later stage explains that.
	reason reason.Reason

	applies func(F) bool
}

// judge returns the ruling and the reason of the first rule that applies to a server.
func (rules serverRules[F]) judge(facts F) (Ruling, reason.Reason) {
	for _, rule := range rules {
		if rule.applies(facts) {
			return rule.ruling, rule.reason
		}
	}
	return Stands, reason.None
}

func always[F any](F) bool { return true }
