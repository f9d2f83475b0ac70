package vrrp

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

// standingOf gives each service on the VIP the level of one letter. A dash stands for a service that is not declared.
func standingOf(letters string) Standing {
	byLetter := map[rune]Level{'L': Lost, 'M': Makeshift, 'U': Unsure, 'S': Steady}
	var ratings []Rating
	for i, letter := range letters {
		if letter != '-' {
			ratings = append(ratings, Rating{ID: ServiceID(i), Level: byLetter[letter], IsOnVIP: true})
		}
	}
	return NewStanding(ratings)
}

func TestADirectorOutdoesAnotherOnlyIfNoClientLoses(t *testing.T) {
	for _, tt := range []struct {
		ours, theirs    string
		covers, exceeds bool
	}{
		{"SS", "SS", true, false},
		{"SS", "LS", true, true},
		{"SL", "LL", true, true},
		{"SS", "MS", true, true},
		{"MS", "LS", true, true},
		{"SS", "US", true, false},
		{"US", "LS", true, false},
		{"SU", "LS", true, true},
		{"SM", "LS", false, false},
		{"SL", "LS", false, false},
		{"S-", "LS", false, false},
		{"S-", "LL", true, true},
		{"SS", "S-", true, false},
		{"--", "LS", false, false},
	} {
		covers, exceeds := standingOf(tt.ours).compare(standingOf(tt.theirs), Unsure)

		expect(t, tt.ours+" covers "+tt.theirs, covers, tt.covers)
		expect(t, tt.ours+" exceeds "+tt.theirs, exceeds, tt.exceeds)
	}
}

func TestAServiceOnADirectorsOwnAddressHoldsNothingBack(t *testing.T) {
	ours := NewStanding([]Rating{{ID: NewServiceID("tcp 10.0.0.2:80"), Level: Steady}})
	theirs := NewStanding([]Rating{{ID: NewServiceID("tcp 10.0.0.3:80"), Level: Steady}})

	covers, _ := ours.compare(theirs, Steady)

	expect(t, "covers", covers, true)
}

// Directors of different releases exchange these bytes.
func TestAStandingKeepsItsFormat(t *testing.T) {
	got := NewStanding([]Rating{
		{ID: NewServiceID("abc"), Level: Steady, IsOnVIP: true},
		{ID: 1, Level: Unsure},
		{ID: 1, Level: Lost},
	})

	expect(t, "bytes", got, "\x00\x00\x00\x01a"+"\xba\x78\x16\xbf\xe4")
}

func TestDirectorsWithManyServicesLeaveOutTheSame(t *testing.T) {
	var ratings []Rating
	for i := range 3000 {
		ratings = append(ratings, Rating{ID: ServiceID(i), Level: Steady})
	}
	forwards := NewStanding(ratings)
	slices.Reverse(ratings)

	expect(t, "in another order", NewStanding(ratings), forwards)
	expect(t, "count", forwards.count(), maxRatings)
}

func TestAServiceBeyondTheCutOffDoesNotCountAsLost(t *testing.T) {
	withExtra := standingOf(strings.Repeat("S", 300))
	lacksOne := standingOf("-L" + strings.Repeat("S", 298))

	expect(t, "outdoes", withExtra.outdoes(lacksOne), true)
}

func TestAMalformedStandingCountsAsNone(t *testing.T) {
	spec := testSpec(3)
	for trailer, want := range map[string]bool{
		standingMark:                true,
		standingMark + "0001a0002d": true,
		standingMark + "0001a000":   false,
		standingMark + "0002a0001d": false,
		standingMark + "0001a0001d": false,
		standingMark + "0001e":      false,
		standingMark + "0001A":      false,
	} {
		a, err := spec.decode(spec.encodePrivate(host(2), host(3), trailer))

		must(t, err)
		expect(t, trailer+" has a standing", a.hasStanding, want)
	}
}

func FuzzStanding(f *testing.F) {
	f.Add(standingMark+string(standingOf("SML")), standingMark+string(standingOf("LU-S")))
	f.Add(standingMark+"0001a0002d", standingMark+"0001d0002d")
	f.Add(standingMark+"000", farewellMark)
	f.Fuzz(func(t *testing.T, firstTrailer, secondTrailer string) {
		first := decodeStanding(t, testSpec(2), firstTrailer)
		second := decodeStanding(t, testSpec(3), secondTrailer)

		if first.outdoes(second) && second.outdoes(first) {
			t.Errorf("%q and %q outdo each other", first, second)
		}
		expect(t, "outdoes itself", first.outdoes(first), false)
	})
}

// decodeStanding returns the standing of a private packet, and requires that a director could have made it.
func decodeStanding(t *testing.T, spec Spec, trailer string) Standing {
	a, err := spec.decode(spec.encodePrivate(host(2), host(3), trailer))
	if errors.Is(err, errOtherID) {
		return "" // It has no known mark.
	}
	must(t, err)
	var ratings []Rating
	for i := range a.standing.count() {
		ratings = append(ratings, a.standing.at(i))
	}
	expect(t, "encoded again", NewStanding(ratings), a.standing)
	return a.standing
}
