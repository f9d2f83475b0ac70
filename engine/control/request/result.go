package request

import (
	"time"

	"luavs/engine/model"
)

// A Result describes one server after a [Command] has changed it. The verbs close and reopen have one result for each
// virtual server, with its Name, [status.AllServers], and a whole sentence as the Reason.
type Result struct {
	Service string `json:"service"`
	// Monitor is the name of the monitor, if the server is an entry of one. Service then has only its number.
	Monitor string `json:"monitor,omitempty"`
	// Server is the address of the server.
	Server string      `json:"server"`
	Name   string      `json:"name,omitempty"`
	State  model.State `json:"state"`
	Reason string      `json:"reason"`
	// Active is the number of active connections when the kernel was last read.
	Active uint32 `json:"active_connections"`
	// CutOff is the number of active connections that the server had, if the command has removed it from the IPVS
	// table.
	CutOff uint32 `json:"cut_off_connections,omitempty"`
	// Until is when the remaining connections are cut off. It is zero if there is no deadline.
	Until time.Time `json:"until,omitzero"`
	// Hint says which clients lose their service because of the command, and what to do about it.
	Hint string `json:"hint,omitempty"`
	// Warning has one line for each side effect, such as taking the last server out of rotation or undoing what
	// another owner has set.
	Warning string `json:"warning,omitempty"`
	// Weight is the weight that the verb weight has set.
	Weight *int `json:"weight,omitempty"`
	// Sessions is the number of sticky clients for which its drain waits.
	Sessions uint32 `json:"sessions,omitempty"`

	// Removed is true for one of [status.ServiceStatus.Removed], which disappears once it has left the IPVS table.
	Removed bool `json:"removed,omitempty"`
}
