package rollout

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
)

const (
	command model.Owner = "operator roll-1"
	job     model.Owner = "policy roll"
)

func drainedBy(owner model.Owner) status.ServerStatus {
	adminState := model.AdminState{Kind: model.AdminDrain, Owner: owner, Grace: time.Minute}
	return status.ServerStatus{State: model.StateDraining, AdminState: &adminState}
}

// conditions has the words with which the tests describe servers.
var conditions = map[string]status.ServerStatus{
	"up":         {State: model.StateUp, Serving: true, Serves: 1},
	"tagged":     {State: model.StateUp, Serving: true, Serves: 1, Tags: map[string]any{"rack": "a"}},
	"slow":       {State: model.StateUp, Serving: true, Serves: 1, InSlowStart: true},
	"returned":   {State: model.StateUp, Serving: true, Serves: 1, Returned: time.Unix(1, 0)},
	"unused":     {State: model.StateUp, Serves: 1},
	"weightless": {State: model.StateUp},
	"suspect":    {State: model.StateUp, Suspect: &status.SuspectStatus{Reason: "resets"}, Why: []status.Reason{{Text: "resets"}}},
	"backup":     {State: model.StateUp, Standby: true},
	"replica":    {State: model.StateDown, Health: model.StateDown, Standby: true},
	"starting":   {State: model.StateDown, Health: model.StateDown, Standby: true, Starting: true},
	"down":       {State: model.StateDown, Health: model.StateDown, Reason: "refused"},
	"forcedDead": {State: model.StateUp, Serving: true, Serves: 1, Failed: true, Force: &status.Force{}, Reason: "refused"},
	"unknown":    {State: model.StateUnknown},
	"operator":   drainedBy(model.OwnerOperator),
	"stopped":    drainedBy("operator stopped-roll"),
	"command":    drainedBy(command),
	"rival":      drainedBy("operator roll-2"),
	"job":        drainedBy(job),
}

// services reads a text such as "up down | - up". Those are the virtual servers a, with the servers a1 and a2, and b,
// with only b2. Servers with the same number have the same IP.
func services(text string) (all []*status.ServiceStatus) {
	for i, words := range strings.Split(text, "|") {
		name := string(rune('a' + i))
		service := &status.ServiceStatus{Service: name, Name: name, Settled: true}
		for n, word := range strings.Fields(words) {
			if word == "-" {
				continue
			}
			s := conditions[word]
			s.Name = fmt.Sprint(name, n+1)
			s.Addr = fmt.Sprintf("10.0.0.%d:80", n+1)
			service.Servers = append(service.Servers, s)
		}
		all = append(all, service)
	}
	return all
}

var a1 = history.Subject{Service: "a", Addr: "10.0.0.1:80"}

func names(machines ...[]history.Subject) string {
	var all []string
	for _, machine := range machines {
		for _, s := range machine {
			all = append(all, s.Server)
		}
	}
	return strings.Join(all, " ")
}

// A driver records the batches, skipped servers and commands of a roll.
type driver struct {
	Roll
	steps, commands []string
}

func begin(r Roll, snapshot []*status.ServiceStatus) *driver {
	d := &driver{Roll: r}
	d.Owner = cmp.Or(d.Owner, command)
	d.Batch = cmp.Or(d.Batch, 1)
	d.SendCommand = func(_ context.Context, verb, service string) error {
		d.commands = append(d.commands, verb+" "+service)
		return nil
	}
	d.Observe(context.Background(), snapshot)
	return d
}

func (d *driver) see(text string) { d.Observe(context.Background(), services(text)) }

func (d *driver) update(batch [][]history.Subject) { d.steps = append(d.steps, names(batch...)) }

func (d *driver) skip(machine []history.Subject, owner model.Owner) {
	d.steps = append(d.steps, fmt.Sprintf("skip %s (%s)", machine[0].Server, owner))
}

// takeAll calls Next until the roll is complete or has to wait, and returns its steps.
func (d *driver) takeAll() string {
	for {
		batch, mayGo := d.Next(d.skip)
		if len(batch) == 0 || !mayGo {
			return strings.Join(d.steps, ", ")
		}
		d.update(batch)
	}
}

// finishTurn lets the next batch recover as it is. It needs virtual time.
func (d *driver) finishTurn() {
	d.Next(d.skip)
	expected, _ := d.EndUpdate(context.Background())
	d.current.noteIdleServers(d.snapshot)
	time.Sleep(standbyAfter)
	for _, s := range expected {
		d.HasRecovered(s)
	}
}

func expect[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %#v, want %#v", what, got, want)
	}
}
