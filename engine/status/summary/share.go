package summary

import (
	"cmp"
	"fmt"
	"strings"

	"luavs/engine/ha/cluster"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// ShareText returns a line such as "share: lb1 runs 9 of 9 checks; 2 directors: lb1, lb2", or "" for nil.
func ShareText(s *cluster.Status) string {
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
	text := fmt.Sprintf("share: %s runs %d of %s", s.Name, s.Checked, textfmt.Count(s.Targets, "check"))
	if s.Undecided > 0 {
		text += fmt.Sprintf(" and decides %d without a vote", s.Undecided)
	}
	if names != nil {
		text += fmt.Sprintf("; %s: %s", textfmt.Count(len(names), "director"), strings.Join(names, ", "))
	}
	return text
}

var peerStateTexts = map[cluster.PeerState]string{
	cluster.PeerAgrees:      "is in sync",
	cluster.PeerBehind:      "is catching up",
	cluster.PeerStopped:     "has stopped",
	cluster.PeerUnreachable: "is unreachable",
	cluster.PeerRejects:     "rejects this director",
}

// peersText returns a line such as "share: this is lb1; its peer lb2 at 10.0.0.3 is in sync".
func peersText(s *cluster.Status) string {
	text := "share: this is " + s.Name
	for _, p := range s.Peers {
		text += fmt.Sprintf("; its peer %s %s", phrase.PeerTitle(p), cmp.Or(peerStateTexts[p.State], string(p.State)))
	}
	return text
}
