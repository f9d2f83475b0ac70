package outlook

import (
	"cmp"
	"fmt"
	"strings"

	"luavs/checks/check"
	"luavs/engine/share"
)

// ShareText returns a line such as "share: lb1 runs 9 of 9 checks; 2 directors: lb1, lb2", or "" for nil.
func ShareText(s *share.Status) string {
	if s == nil {
		return ""
	}
	if len(s.Peers) > 0 {
		return peersText(s)
	}
	var names []string
	for _, d := range s.Directors {
		names = append(names, d.Name)
	}
	text := fmt.Sprintf("share: %s runs %d of %s", s.Name, s.Checked, check.Count(s.Targets, "check"))
	if s.Undecided > 0 {
		text += fmt.Sprintf(" and decides %d without a vote", s.Undecided)
	}
	if names != nil {
		text += fmt.Sprintf("; %s: %s", check.Count(len(names), "director"), strings.Join(names, ", "))
	}
	return text
}

var peerStateTexts = map[share.PeerState]string{
	share.PeerAgrees:      "is in sync",
	share.PeerBehind:      "is catching up",
	share.PeerStopped:     "has stopped",
	share.PeerUnreachable: "is unreachable",
	share.PeerRejects:     "rejects this director",
}

// peersText returns a line such as "share: this is lb1; its peer lb2 at 10.0.0.3 is in sync".
func peersText(s *share.Status) string {
	text := "share: this is " + s.Name
	for _, p := range s.Peers {
		text += fmt.Sprintf("; its peer %s %s", peerTitle(p), cmp.Or(peerStateTexts[p.State], string(p.State)))
	}
	return text
}

// peerTitle returns a text such as "lb2 at 10.0.0.3".
func peerTitle(p share.Peer) string {
	who := p.Address.String()
	if p.Address.Port() == share.DefaultPeerPort {
		who = p.Address.Addr().String()
	}
	if p.Name != "" {
		who = p.Name + " at " + who
	}
	return who
}
