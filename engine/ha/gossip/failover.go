package gossip

// Failover is what a director says about its part in a failover.
type Failover struct {
	// Routers is empty if the director declares no vrrp, and nil until its policies are loaded.
	Routers []Router `json:"routers,omitzero"`

	// Offers identifies its [OfferTable], and is empty until its policies are loaded. OtherOffers identifies the further
	// tables that it has from its peers.
	Offers      Digest   `json:"offers,omitempty"`
	OtherOffers []Digest `json:"other_offers,omitempty"`

	HasNotifier bool `json:"notifier,omitempty"`
}

// A Router is one vrrp of a director.
type Router struct {
	ID uint8 `json:"id"`

	// VIPs identifies the vrrp among directors. It has keys of [State.VIPs].
	VIPs []string `json:"vips"`

	IsMaster bool `json:"master,omitempty"`

	// IsSimulated is true if the director takes part in no election, and configures no address.
	IsSimulated bool `json:"simulated,omitempty"`

	// Reason says why the director has yielded or is ineligible.
	Readiness Readiness `json:"readiness"`
	Reason    string    `json:"reason,omitempty"`

	// Tracked has the states of the tracked checks for displays, as in "nginx up".
	Tracked string `json:"tracked,omitempty"`
}

// A Readiness says whether a director could take over the VIPs of a vrrp.
type Readiness string
