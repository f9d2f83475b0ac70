package work

import (
	"net/netip"

	"luavs/engine/model"
	"luavs/ipvs"
)

// A Lane is a sequence of handler calls that keep their order, also across versions. Lanes run concurrently, so a
// handler that does not return holds up only its own.
type Lane struct {
	// These say what the events concern. They are all zero for the policy as a whole.
	Service ipvs.ServiceKey
	Server  netip.AddrPort
	VIP     string

	Topic Topic

	// Library names the shipped Lua to which the handlers belong, such as "roll". It is empty for the user's own.
	Library string
}

// A Topic is a group of events that supersede each other, such as up and down. Their handlers must keep their order,
// or the one for an outdated event could have the last word.
type Topic int

const (
	// topicState is the state of a real server or a VIP, the quorum of a virtual server, or the director's isolation.
	topicState Topic = iota

	// TopicSetUp has the events that set up one version. Their handlers are no runs, and end with that version.
	TopicSetUp

	topicProblem
	topicTable
)

// TopicOf returns the topic of an event.
func TopicOf(kind model.EventKind) Topic {
	switch kind {
	case model.EventStart, model.EventReload:
		return TopicSetUp
	case model.EventProblem, model.EventResolved:
		return topicProblem
	case model.EventChange, model.EventDrift:
		return topicTable
	}
	return topicState
}
