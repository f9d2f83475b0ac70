package model

import (
	"testing"
	"time"

	"luavs/internal/clock/schedule"
)

var (
	// lunch is active from 12:00 until 13:00, and meeting from 12:30 until 13:30.
	lunch   = &Window{Name: "lunch", Starts: schedule.Once(noon), Duration: time.Hour}
	meeting = &Window{Name: "meeting", Starts: schedule.Once(noon.Add(30 * time.Minute)), Duration: time.Hour}
)

func TestAWindowIncludesItsStartButNotItsEnd(t *testing.T) {
	end := noon.Add(time.Hour)
	for name, tt := range map[string]struct {
		now    time.Time
		active bool
		next   time.Time
	}{
		"before the start": {noon.Add(-time.Second), false, noon},
		"at the start":     {noon, true, end},
		"before the end":   {end.Add(-time.Second), true, end},
		"at the end":       {end, false, time.Time{}},
	} {
		active, next := lunch.At(tt.now)
		expect(t, name+": active", active, tt.active)
		expect(t, name+": next change", next, tt.next)
	}
}

func TestAGateIsOpenDuringOneWindowExceptAnother(t *testing.T) {
	gate := Gate{During: lunch, Except: meeting}

	expect(t, "before lunch", gate.ClosedBy(noon.Add(-time.Second)), lunch)
	expect(t, "during lunch", gate.ClosedBy(noon), nil)
	expect(t, "during both", gate.ClosedBy(noon.Add(45*time.Minute)), meeting)
	expect(t, "without windows", Gate{}.ClosedBy(noon), nil)
}

func TestAWindowHoldsItsServersInItsServices(t *testing.T) {
	isShop := func(name string) bool { return name == "shop" }
	isWeb1 := func(name string) bool { return name == "web1" }
	for name, tt := range map[string]struct {
		window Window
		want   bool
	}{
		"in all services":    {Window{Maintenance: []string{"web1"}}, true},
		"in this service":    {Window{Maintenance: []string{"web1"}, Services: []string{"shop"}}, true},
		"in another service": {Window{Maintenance: []string{"web1"}, Services: []string{"mail"}}, false},
		"another server":     {Window{Maintenance: []string{"web2"}}, false},
	} {
		expect(t, name, tt.window.Holds(isShop, isWeb1), tt.want)
	}
}
