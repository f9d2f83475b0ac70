package request

import (
	"luavs/engine/model"
	"luavs/engine/pool/override"
)

// A Command is what an operator asks for one or more servers, such as a drain. It is the body of a request to the API,
// and has nothing else. [Command.Validate] knows which verb takes which option.
type Command struct {
	// Do is the verb, such as [DoDrain].
	Do string `json:"do"`
	// Why is the reason that is shown to other operators. Only its first line is kept.
	Why string `json:"why,omitempty"`
	// For is a duration such as "2h", after which a drain, maintenance, closure, weight or force expires.
	For string `json:"for,omitempty"`

	// These select the servers.

	// Server is the name of a server, or its address with or without the port.
	Server string `json:"server"`
	// Servers names several servers for drain, maintenance, force or resume. They change together or not at all.
	Servers []string `json:"servers,omitzero"`
	// Service is the name of a service, or an address such as "10.0.0.1:80" or "tcp 10.0.0.1:80". If it is empty, the
	// command applies to all services that have the server. The verbs close and reopen need it instead of Server, and
	// also accept a VIP.
	Service string `json:"service,omitempty"`
	// Services replaces Service to name several virtual servers for close or reopen, which also change together.
	Services []string `json:"services,omitzero"`
	// Tags restricts the commands of Servers to the servers that have all of these tags. If no server is named,
	// it selects all such servers.
	Tags map[string]string `json:"tags,omitzero"`
	// All allows weight and remove to change several addresses that Server matches.
	All bool `json:"all,omitempty"`

	// These are for taking servers out of rotation, and for returning them.

	// Owner is a name under which a drain or maintenance is set, so that it is independent of those of other operators.
	// A resume with an Owner ends only the one that was set under that name.
	Owner string `json:"owner,omitempty"`
	// Deadline is a duration such as "5m", after which a drain or maintenance cuts off the remaining connections. If it
	// is empty, an earlier deadline stays.
	Deadline string `json:"deadline,omitempty"`
	// Keep says how many servers a drain or maintenance must leave in rotation, such as "2" or "50%"; see
	// [model.Reserve]. If it is empty, the setting of the service applies.
	Keep string `json:"keep,omitempty"`
	// Grace is a duration such as "5m" for a drain or maintenance; see [model.AdminState.Grace].
	Grace string `json:"grace,omitempty"`
	// Sessions makes a drain or maintenance wait for sticky clients; see [model.AdminState.Sessions].
	Sessions bool `json:"sessions,omitempty"`
	// Repeat makes a resume idempotent: it also succeeds for servers that were resumed already, and returns them too.
	Repeat bool `json:"repeat,omitempty"`

	// These are for the verbs weight and add.

	// Weight is the new weight of the server.
	Weight *int `json:"weight,omitempty"`
	// Percent and Reset replace Weight for the verb weight. They set a percentage of the declared weight, or return to
	// it.
	Percent *float64 `json:"percent,omitempty"`
	Reset   bool     `json:"reset,omitempty"`
	// Name is the name of the server that add creates.
	Name string `json:"name,omitempty"`
}

// TakesOut reports whether the command takes servers out of rotation until they are resumed.
func (c Command) TakesOut() bool {
	return c.Do == DoDrain || c.Do == DoMaintenance
}

// ServerNames returns the names in Server and Servers.
func (c Command) ServerNames() []string { return override.Names(c.Server, c.Servers) }

// ServiceNames returns the names in Service and Services.
func (c Command) ServiceNames() []string { return override.Names(c.Service, c.Services) }

// From returns the command as it is submitted by an operator who may use all services.
func (c Command) From(operator string) Submission { return Submission{Command: c, By: operator} }

// A Submission is a command as the engine gets it, with what the receiver of the request has added. It is never sent
// or decoded, so no client can choose its name or its limits.
type Submission struct {
	Command

	// By names the operator in the event history.
	By string
	// Within restricts the command to some services, which are named as in [Command.Service]. The servers of other
	// services are treated as unknown. If it is nil, there is no restriction. An empty list allows no service.
	Within []string

	// OwnOnly makes a resume without Owner end only the drain or maintenance that an operator has set without Owner.
	OwnOnly bool
	// Amends makes a drain or maintenance change the one that an operator has set on each server, instead of setting
	// its own. It is nil for any other command.
	Amends *Amendment
}

// An Amendment says which parts of a drain or maintenance a [Submission] replaces. The others stay as each server has them.
type Amendment struct {
	// Owners says whose drain or maintenance changes. Each server must have that of exactly one of them.
	Owners []model.Owner `json:"owners"`

	Kind bool `json:"do"`
	Why  bool `json:"why"`
	For  bool `json:"for"`
}
