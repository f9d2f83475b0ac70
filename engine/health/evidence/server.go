package evidence

import "luavs/engine/model/reason"

// A ServerStage is one question about a server that has failed.
type ServerStage uint8

// Doubt and Respond concern a server alone, and are asked when it is updated. The others are asked at a decision.
const (
	// Doubt asks whether a failure of a kind in [model.Doubt] is all that speaks against the server.
	Doubt ServerStage = iota

	// Need asks whether a doubted server counts as up.
	Need

	// Respond asks whether a server that is down responds well enough for fail_open.
	Respond

	// Offer asks whether the policy decides again with such a server up, given what it has selected without them.
	Offer

	// Accept asks whether that second decision applies. The answer holds for all offered servers.
	Accept
)

// A Server has the facts about a server that has failed. A caller sets those of the stage that it asks about.
type Server struct {
	// These are for [Doubt]. HasWorked is true if the server's own checks are up, or have found nothing but too many
	// connections since they were. A failure in the registry is fresh unless it is weak evidence itself.
	HasWorked               bool
	HasFreshRegistryFailure bool
	IsHeldDown              bool

	// These are for [Need]. HasSuccessor is true if a standby has been promoted in the server's place, and
	// CouldGetClients if it has a weight and is neither drained nor in maintenance.
	HasSuccessor    bool
	CouldGetClients bool
	IsActivePrimary bool

	// These are for [Respond]. IsOnlyLateOrWrong is true if the checks would be up but for the late or wrong responses
	// that the service's [model.FailOpenScope] covers. IsUnreached is true if one has had no response at all.
	FailsInRegistry   bool
	MayNotBePrimary   bool
	IsPortClosed      bool
	IsOnlyLateOrWrong bool
	IsUnreached       bool

	// These are for [Offer]. FailedTogether is false if the server has a fault of its own.
	IsBusy         bool
	GetsClients    bool
	FailedTogether bool

	// These are for [Offer] too, and describe the virtual server after the first decision. SomeConnect is true if the
	// checks still connect to a server that has failed together with others, and RestsOnForce if a forced server gets
	// clients, but no healthy one does.
	SomeAreHealthy     bool
	HealthyHaveRoom    bool
	SomeFailedTogether bool
	SomeConnect        bool
	HasSorryServer     bool
	RestsOnForce       bool

	// These are for [Accept], and describe the second decision.
	SelectsUnsafeWriter bool
	SelectsFailed       bool
	DropsHealthy        bool
}

func (s Server) yieldsToSorryServer() bool {
	return s.HasSorryServer && !s.SomeAreHealthy && !s.SomeConnect && !s.RestsOnForce
}

func (s Server) hasOnlyLastResorts() bool { return !s.SomeAreHealthy && !s.SomeFailedTogether }

func always(Server) bool { return true }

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

// A serverRule is a row of serverRules.
type serverRule struct {
	name   string
	ruling Ruling

	// reason is what luavs why says of a server that ends up without clients. It is [reason.None] if the server's state
	// or a later stage explains that.
	reason reason.Reason

	applies func(Server) bool
}

// Judge returns the ruling and the reason of the first rule of a stage that applies to a server.
func Judge(stage ServerStage, s Server) (Ruling, reason.Reason) {
	for _, rule := range serverRules[stage] {
		if rule.applies(s) {
			return rule.ruling, rule.reason
		}
	}
	return Stands, reason.None
}
