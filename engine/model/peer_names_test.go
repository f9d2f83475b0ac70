package model

import (
	"testing"

	"luavs/engine/model/history"
)

func TestOnlyTheWholeAddressOfAPeerGivesWayToItsName(t *testing.T) {
	names := PeerNames{"10.0.0.2": "lb1", "fd00::2": "lb3"}
	for text, want := range map[string]string{
		"10.0.0.2 handed over":                 "lb1 handed over",
		"lost contact with 10.0.0.2; it left":  "lost contact with lb1; it left",
		"ignored an advert from fd00::2: why":  "ignored an advert from lb3: why",
		"10.0.0.20 and 110.0.0.2 are unknown":  "10.0.0.20 and 110.0.0.2 are unknown",
		"10.0.0.2:80 and fd00::2:1 are others": "10.0.0.2:80 and fd00::2:1 are others",
	} {
		if got := names.In(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestOnlyAnEntryAboutAVRRPNamesAPeer(t *testing.T) {
	names := PeerNames{"10.0.0.2": "lb1"}
	for subject, want := range map[string]string{"vrrp web": "lb1 is silent", "web": "10.0.0.2 is silent"} {
		e := history.Entry{Reason: "10.0.0.2 is silent", Subjects: []history.Subject{{Name: subject}}}
		if got := names.InEntry(e).Reason; got != want {
			t.Errorf("%s: got %q, want %q", subject, got, want)
		}
	}
}
