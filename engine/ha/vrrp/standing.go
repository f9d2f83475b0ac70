package vrrp

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"sort"
)

// A Level says how well a director could serve one virtual server or monitor. Different releases exchange these values.
type Level byte

// The levels, from worst to best.
const (
	Lost      Level = 'a' + iota // No server passes its checks, or takes clients.
	Makeshift                    // Servers take clients although they fail their checks.
	Unsure                       // A server has passed of late, or nothing is known.
	Steady                       // A server has passed its last ten runs.
)

// A ServiceID stands for a virtual server or monitor, and is the same on all directors.
type ServiceID uint32

// NewServiceID returns the ID for the text of a service's key. It is slow, so the caller should keep the result.
func NewServiceID(key string) ServiceID {
	sum := sha256.Sum256([]byte(key))
	return ServiceID(binary.BigEndian.Uint32(sum[:]))
}

// A Rating is the level of one service on one director.
type Rating struct {
	ID    ServiceID
	Level Level

	// IsOnVIP is true for a virtual server on one of the VIPs, whose clients a director without it would lose. Other
	// services may differ between directors, as those on their own addresses do.
	IsOnVIP bool
}

// A Standing has the ratings of a director as they travel to the others, sorted by ID. Each has the ID in network
// byte order, and then a byte with the level and the onVIPFlag.
type Standing string

const (
	idSize     = 4
	ratingSize = idSize + 1
	onVIPFlag  = 0x80

	// maxRatings lets a standing and about 100 IPv4 VIPs fit into one Ethernet frame. The services with the
	// highest IDs are left out.
	maxRatings = 200
)

// NewStanding returns the standing with some ratings, which it reorders. Of two with one ID, the worse counts.
func NewStanding(ratings []Rating) Standing {
	slices.SortFunc(ratings, func(a, b Rating) int {
		return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Level, b.Level))
	})
	ratings = slices.CompactFunc(ratings, func(a, b Rating) bool { return a.ID == b.ID })

	var data []byte
	for _, r := range ratings[:min(len(ratings), maxRatings)] {
		last := byte(r.Level)
		if r.IsOnVIP {
			last |= onVIPFlag
		}
		data = binary.BigEndian.AppendUint32(data, uint32(r.ID))
		data = append(data, last)
	}
	return Standing(data)
}

// parseStanding accepts only what [NewStanding] can return. Any host can send a packet, and the levels of a later
// release must not be misread.
func parseStanding(data []byte) (s Standing, isValid bool) {
	s = Standing(data)
	if len(data)%ratingSize != 0 || s.count() > maxRatings {
		return "", false
	}
	for i := range s.count() {
		r := s.at(i)
		isInOrder := i == 0 || s.at(i-1).ID < r.ID
		if !isInOrder || r.Level < Lost || r.Level > Steady {
			return "", false
		}
	}
	return s, true
}

func (s Standing) count() int { return len(s) / ratingSize }

func (s Standing) at(i int) Rating {
	data := s[i*ratingSize:]
	last := data[idSize]
	return Rating{
		ID:      ServiceID(binary.BigEndian.Uint32([]byte(data[:idSize]))),
		Level:   Level(last &^ onVIPFlag),
		IsOnVIP: last&onVIPFlag != 0,
	}
}

// levelOf returns Lost for a service that the director does not declare.
func (s Standing) levelOf(id ServiceID) (level Level, isDeclared bool) {
	i, isDeclared := sort.Find(s.count(), func(i int) int { return cmp.Compare(id, s.at(i).ID) })
	if !isDeclared {
		return Lost, false
	}
	return s.at(i).Level, true
}

// mayOmit reports whether a service lies beyond the end of a full standing, which then says nothing about it.
func (s Standing) mayOmit(id ServiceID) bool {
	return s.count() == maxRatings && id > s.at(maxRatings-1).ID
}

// compare reports whether s is as good as other for each service of other, or at least has a level that is good enough.
// It also reports whether s is then clearly better for one.
func (s Standing) compare(other Standing, enough Level) (covers, exceeds bool) {
	for i := range other.count() {
		theirs := other.at(i)
		ours, isDeclared := s.levelOf(theirs.ID)
		isOwnAffair := !isDeclared && !theirs.IsOnVIP
		if isOwnAffair || s.mayOmit(theirs.ID) {
			continue
		}
		if ours < min(theirs.Level, enough) {
			return false, false
		}
		isCertain := ours != Unsure && theirs.Level != Unsure
		isBetter := isCertain && ours > theirs.Level
		exceeds = exceeds || isBetter
	}
	return true, exceeds
}

// outdoes reports whether s serves all that other does, and more. Two standings never outdo each other.
func (s Standing) outdoes(other Standing) bool {
	_, exceeds := s.compare(other, Unsure)
	return exceeds
}
