package model

import (
	"strings"

	"luavs/engine/model/history"
	"luavs/engine/model/problem"
)

// PeerNames has the names of the other directors by their addresses. VRRP knows only addresses, and scripts match its
// texts, so a name takes the place of an address only where people read it. The nil value changes nothing.
type PeerNames map[string]string

// In returns a text about a VIP with names for the addresses of peers. An address with a port is a server's, and stays.
func (names PeerNames) In(text string) string {
	if len(names) == 0 {
		return text
	}
	words := strings.Split(text, " ")
	for i, word := range words {
		address := strings.TrimRight(word, ",;:)")
		name, isKnown := names[address]
		if isKnown {
			words[i] = name + word[len(address):]
		}
	}
	return strings.Join(words, " ")
}

// InProblem is [PeerNames.In] for a text that describes a problem. It changes only those about a VIP.
func (names PeerNames) InProblem(p problem.Problem, text string) string {
	if p.VIP == "" {
		return text
	}
	return names.In(text)
}

// InEntry is [PeerNames.In] for an entry of the event history. It changes only those about a vrrp.
func (names PeerNames) InEntry(e history.Entry) history.Entry {
	isAboutVRRP := len(e.Subjects) > 0 && strings.HasPrefix(e.Subjects[0].Name, "vrrp ")
	if isAboutVRRP {
		e.Reason = names.In(e.Reason)
	}
	return e
}
