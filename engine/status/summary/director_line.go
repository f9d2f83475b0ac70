package summary

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
)

// A DirectorLine is one of the directors that have the same VIPs.
type DirectorLine struct {
	Name string `json:"name"`

	// Role is "master", "backup" or "unknown". Since is when that began, if it is known.
	Role  string    `json:"role"`
	Since time.Time `json:"since,omitzero"`

	// Note says what it holds, or whether it could take over. Condition is empty if that is not known.
	Note      string           `json:"note"`
	Condition assess.Condition `json:"condition,omitempty"`

	// summary follows the name in a headline, as in "has yielded". It is empty if the director is not worth naming there.
	summary string

	// shows has the kinds of problems that Note says in full.
	shows []problem.Name

	// isAbsent is true if the director has stopped, or is not heard.
	isAbsent bool
}

const (
	unknownRole = "unknown"
	pairSize    = 2
)

// directorLinesOf returns this director and its peers, or nil unless their VIPs are all on one side. Only directors without
// virtual servers may be more than a pair. The rest is left to [VIPText] and [ShareText].
func directorLinesOf(s status.Status) []DirectorLine {
	if !hasDirectorLines(s) {
		return nil
	}
	own := phrase.AddressesOf(s.VIPs)
	ofPeer := slices.DeleteFunc(slices.Clone(own), func(addr netip.Addr) bool { return peerLacks(s.Share, addr) })
	peers := peerLines(s, phrase.HoldsText(ofPeer))
	isPresent := func(l DirectorLine) bool { return !l.isAbsent }
	if s.VIPs[0].State == vrrp.Master && !slices.ContainsFunc(peers, isPresent) {
		peers[len(peers)-1].Note += ", so there is no backup"
	}
	lines := append([]DirectorLine{ownLine(s, phrase.HoldsText(own))}, peers...)
	if s.OnlyVIPs {
		addTracked(lines, s)
	}
	return lines
}

// firstUnreadyDirector returns the first line with a warning. A director that is stopping has no use for them.
func firstUnreadyDirector(s status.Status) (DirectorLine, bool) {
	lines := directorLinesOf(s)
	i := slices.IndexFunc(lines, func(l DirectorLine) bool { return l.Condition == assess.Warn && l.summary != "" })
	if i < 0 || s.Stopping != nil {
		return DirectorLine{}, false
	}
	return lines[i], true
}

func (l DirectorLine) title() string { return l.Name + " " + l.summary }

func (l DirectorLine) verdict() verdict {
	return verdict{condition: l.Condition, title: l.title(), text: l.Name + ": " + l.Note, topic: aboutDirectorLine}
}

// peerLacks reports whether the peer has listed its VIPs, and has left out one that it would list.
func peerLacks(s *cluster.Status, vip netip.Addr) bool {
	if s == nil || len(s.PeerVIPs) == 0 || vip.IsLinkLocalUnicast() {
		return false
	}
	return !slices.Contains(s.PeerVIPs, vip.String())
}

func hasDirectorLines(s status.Status) bool {
	isPair := s.Share == nil || len(s.Share.Peers) == 1
	isFloatingGroup := s.OnlyVIPs && s.Share != nil && len(s.Share.Peers) > 1
	isCluster := !isPair && !isFloatingGroup
	if len(s.VIPs) == 0 || isCluster {
		return false
	}
	first := s.VIPs[0]
	isOdd := func(vip vrrp.Status) bool {
		isApart := vip.State != first.State || vip.Peer != first.Peer || vip.Master != first.Master || vip.LostPeer != first.LostPeer
		return vip.ID == 0 || vip.Simulated || vip.Uncertain || isApart
	}
	return !slices.ContainsFunc(s.VIPs, isOdd)
}

// ownLine describes this director by the first of its VIPs for which it is not eligible, if there is one.
func ownLine(s status.Status, holds string) DirectorLine {
	vip := s.VIPs[max(0, slices.IndexFunc(s.VIPs, func(vip vrrp.Status) bool { return !vip.Fit }))]
	l := DirectorLine{Name: ownName(s), Role: vip.State, Since: vip.Since}
	isMaster := vip.State == vrrp.Master
	switch {
	case isMaster && vip.Unfit != "":
		l.Note, l.Condition, l.summary = holds+", but is ineligible: "+vip.Unfit, assess.Warn, "is ineligible"
	case isMaster && isIncomplete(s):
		l.Note, l.Condition, l.summary = holds+", but "+servesPart, assess.Warn, servesPart
	case isMaster:
		l.Note, l.Condition = holds, assess.Well
	case vip.Fit && isIncomplete(s):
		l.Note, l.Condition, l.summary = "eligible, but would not serve everything", assess.Warn, isNotReady
	case vip.Fit:
		l.Note, l.Condition = readyText, assess.Well
	case !vip.Yield.Since.IsZero():
		l.Note, l.Condition, l.summary = notReadyText+yieldText(vip.Yield, s.Now), assess.Hand, "has yielded"
	case vip.Unfit != "":
		l.Note, l.Condition, l.summary = notReadyText+vip.Unfit, assess.Warn, isNotReady
	default:
		l.Note = notReadyText + starting
	}
	l.shows = []problem.Name{problem.VIPUnfit}
	return l
}

func ownName(s status.Status) string {
	if s.Share != nil {
		return s.Share.Name
	}
	return cmp.Or(s.Host, "this director")
}

// isIncomplete reports whether this director lacks something that its peer serves.
func isIncomplete(s status.Status) bool { return len(ownLosses(s.Share)) > 0 }

// yieldText has an age of its own, because a director can yield long after it has become backup.
func yieldText(y vrrp.Yield, now time.Time) string {
	text := "yielded " + phrase.Age(now.Sub(y.Since)) + " ago by " + y.By
	if y.Why != "" {
		text += ": " + y.Why
	}
	return text
}

const (
	readyText    = "ready to take over"
	notReadyText = "not ready: "
	isNotReady   = "is not ready to take over"
	servesPart   = "does not serve everything"
)

// peerLines returns a line for each peer of share, or else for the one that VRRP knows.
func peerLines(s status.Status, holds string) (lines []DirectorLine) {
	if s.Share == nil {
		return []DirectorLine{peerLine(s, s.VIPs[0], nil, holds)}
	}
	for _, peer := range s.Share.Peers {
		vip := s.VIPs[0]
		if len(s.Share.Peers) > 1 { // An only peer needs no matching, and may have another address for share.
			vip = towards(peer.Address.Addr(), vip)
		}
		lines = append(lines, peerLine(s, vip, &peer, holds))
	}
	return lines
}

// peerLine combines what VRRP and share know of another director. Without share, peer is nil.
func peerLine(s status.Status, vip vrrp.Status, peer *cluster.Peer, holds string) DirectorLine {
	l := peerByVRRP(vip, holds)
	if peer != nil {
		l.addShare(*peer, s.VIPs, holds)
	}
	if vip.State == vrrp.Master && l.Role == vrrp.Master {
		l.Condition, l.summary = assess.Warn, "is master too"
	}
	isReached := peer != nil && isInTouch(*peer)
	if vip.LostPeer.IsValid() && !isReached {
		lost := lossOf(vip.LostPeer, assess.DirectorProblems(s))
		l.Role = unknownRole
		if !lost.Silenced { // The age of a silenced problem is not kept.
			l.Since = lost.Since
		}
		l.Note, l.Condition, l.summary = "lost contact", assess.Warn, "is unreachable"
		l.isAbsent = true
		l.shows = []problem.Name{problem.PeerGone, problem.PeerUnreachable}
	}
	return l
}

// lossOf returns the problem that VRRP has lost a director. That of the last one to be lost has no part.
func lossOf(peer netip.Addr, problems []problem.Problem) problem.Problem {
	isAboutOther := func(p problem.Problem) bool { return p.Part != "" && p.Part != peer.String() }
	lost, _ := assess.FirstNamed(slices.DeleteFunc(slices.Clone(problems), isAboutOther), problem.PeerGone)
	return lost
}

func isInTouch(peer cluster.Peer) bool {
	return peer.State == cluster.PeerAgrees || peer.State == cluster.PeerBehind
}

// peerByVRRP cannot say whether a backup is ready, because only share carries that.
func peerByVRRP(vip vrrp.Status, holds string) DirectorLine {
	switch {
	case vip.Master.IsValid():
		return DirectorLine{Name: vip.Master.String(), Role: vrrp.Master, Note: holds, Condition: assess.Well}
	case vip.LostPeer.IsValid():
		return DirectorLine{Name: vip.LostPeer.String(), Role: unknownRole, Note: "not heard by VRRP"}
	case !vip.Peer.IsValid():
		return DirectorLine{Name: "peer", Role: unknownRole, Note: "none seen"}
	case vip.State == vrrp.Master:
		return DirectorLine{Name: vip.Peer.String(), Role: vrrp.Backup, Note: "readiness unknown"}
	case vip.Unfit != "": // The reason for the state is then this director's own fault.
		return DirectorLine{Name: vip.Peer.String(), Role: unknownRole, Note: "not heard as master"}
	}
	return DirectorLine{Name: vip.Peer.String(), Role: unknownRole, Note: vip.Reason}
}

// addShare adds the name of the peer, and whether commands reach it.
func (l *DirectorLine) addShare(peer cluster.Peer, vips []vrrp.Status, holds string) {
	l.Name = cmp.Or(peer.Name, peer.Address.Addr().String())
	switch {
	case peer.State == cluster.PeerAgrees:
		l.addReadiness(peer, holds)
		if l.summary == "" { // Behind a fault, it would read like an all-clear.
			l.Note += ", in sync"
		}
	case peer.State == cluster.PeerBehind:
		l.addReadiness(peer, holds)
		l.Note += ", catching up"
	case peer.State == cluster.PeerStopped && assess.PeerProblem(peer, vips) == "":
		l.Role, l.Note, l.Condition, l.summary = unknownRole, "has shut down", assess.Warn, "has stopped"
		l.isAbsent = true
	case l.Role == unknownRole:
		l.Note, l.Condition, l.summary = "not heard", assess.Warn, "is unreachable"
		l.isAbsent = true
	default:
		l.Note, l.Condition, l.summary = l.Note+", out of sync", assess.Warn, "does not share commands"
	}
}

// addReadiness adds what the peer says of itself, if it is of a release that does.
func (l *DirectorLine) addReadiness(peer cluster.Peer, holds string) {
	phrase, condition := peerReadiness(peer)
	if phrase == "" || peer.Takeover.Readiness == cluster.ReadinessUnknown {
		return
	}
	l.Role, l.Note, l.Condition = vrrp.Backup, strings.TrimPrefix(phrase, "is "), condition
	isAmiss := condition == assess.Warn || condition == assess.Hand
	switch {
	case peer.Takeover.IsMaster:
		l.Role, l.Note = vrrp.Master, strings.Replace(phrase, "holds the VIPs", holds, 1)
		if isAmiss {
			l.Condition, l.summary = assess.Warn, "is ineligible"
		}
		if peer.Takeover.IsIncomplete {
			l.Condition, l.summary = assess.Warn, servesPart
		}
	case isAmiss: // After a yield too, the site would not survive the loss of its master unharmed.
		l.Condition, l.summary = assess.Warn, isNotReady
	}
}

// isInDirectorLines reports whether the lines of the directors show a problem.
func isInDirectorLines(p problem.Problem, lines []DirectorLine) bool {
	return slices.ContainsFunc(lines, func(l DirectorLine) bool { return slices.Contains(l.shows, p.Name) })
}
