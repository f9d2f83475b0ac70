package top

import (
	"strings"
	"testing"

	"luavs/engine/ha/vrrp"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
)

func TestOnlyAPipeCountsTheServersOfAFloatingIP(t *testing.T) {
	s := screen{width: 80, height: 24}
	s.view = summary.View{Small: true, VIPs: []vrrp.Status{{Name: "web"}}, Summary: summary.Summary{
		Headline: summary.Headline{Condition: assess.Well, Title: "All is well", Text: "web1 holds 10.0.0.1"},
		Directors: []summary.DirectorLine{
			{Name: "web1", Role: vrrp.Master}, {Name: "web2", Role: vrrp.Backup}, {Name: "web3", Role: vrrp.Backup, Note: "nginx up"},
		},
	}}
	inTerminal := drawnText(&s)
	keepScriptWords(&s.view)
	inPipe := drawnText(&s)

	for text, isForPeople := range map[string]bool{
		"web1 holds 10.0.0.1": true, "web3 backup: nginx up": true, "0 connections": false, "SERVICE ADDRESS": false,
	} {
		if strings.Contains(inTerminal, text) != isForPeople || strings.Contains(inPipe, text) == isForPeople {
			t.Errorf("want %q only in a terminal (%v) or else only in a pipe, got\n%s\n%s", text, isForPeople, inTerminal, inPipe)
		}
	}
}
