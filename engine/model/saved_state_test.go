package model

import (
	"encoding/json"
	"net/netip"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
)

// decodeSaved decodes a saved state in which the JSON object of every part is given by parts, or else is empty.
func decodeSaved(t *testing.T, parts map[string]string) *SavedService {
	t.Helper()
	const template = `{$service "servers": [{$server "mark": {$mark}, "other_marks": [{$other}], "startup": {$startup},
		"checks": [{$check}], "combined": {$combined}}], "added": [{$added}], "drains": [{$drain}], "step": {$step},
		"absent": [{$absent}], "decision": {$decision}}`
	text := os.Expand(template, func(name string) string { return parts[name] })

	kept := &SavedService{}
	if err := json.Unmarshal([]byte(text), kept); err != nil {
		t.Fatalf("decoding %s: %v", text, err)
	}
	return kept
}

const (
	someTime = `"2030-03-01T12:00:00Z"`
	someAddr = `"192.168.0.1:80"`
)

func TestAChangeOfStateMustBeSaved(t *testing.T) {
	for part, changes := range map[string][]string{
		"service": {`"policy": "a",`, `"name": "a",`, `"drain": 1,`, `"quorum": "lost",`, `"order_managed": true,`},
		"server": {
			`"addr": ` + someAddr + `,`, `"state": "up",`, `"health": "up",`, `"since": ` + someTime + `,`,
			`"failed": true,`, `"serves": true,`, `"weight": 1,`, `"declared": 1,`, `"drain": 1,`, `"flaps": 1,`,
			`"held_until": ` + someTime + `,`, `"ramp_since": ` + someTime + `,`, `"returned": ` + someTime + `,`,
			`"was_standby": true,`, `"promoted": ` + someTime + `,`,
		},
		"mark": {
			`"kind": "drain"`, `"owner": "policy"`, `"why": "a"`, `"by": "a"`, `"grace": 1`,
			`"since": ` + someTime, `"until": ` + someTime, `"expires": ` + someTime, `"out": ` + someTime,
		},
		"check": {
			`"id": "a"`, `"state": "up"`, `"streak": 1`, `"lean": 1`, `"standby": true`, `"orphan": true`,
			`"advice": {"kind": 1}`, `"standby_run": {"id": 1}`,
		},
		"other":    {`"kind": "drain"`},
		"startup":  {`"since": ` + someTime, `"awaited": ` + someTime},
		"combined": {`"state": "up"`},
		"added":    {`"weight": 1`, `"origin": "a"`},
		"drain":    {`"addr": ` + someAddr, `"weight": 1`, `"since": ` + someTime, `"until": ` + someTime},
		"step":     {`"since": ` + someTime, `"began": [` + someAddr + `]`, `"held": [` + someAddr + `]`},
		"absent":   {`"addr": ` + someAddr, `"name": "a"`, `"since": ` + someTime, `"mark": {"kind": "drain"}`},
		"decision": {`"quorum": "lost"`, `"choices": [{"selected": true}]`},
	} {
		for _, change := range changes {
			changed := decodeSaved(t, map[string]string{part: change})
			expect(t, "same after "+part+" "+change, decodeSaved(t, nil).Same(changed), false)
		}
	}
}

func TestNewReasonsAndRunTimesNeedNotBeSaved(t *testing.T) {
	changed := decodeSaved(t, map[string]string{
		"server":   `"reason": "a",`,
		"check":    `"reason": "a", "at": ` + someTime,
		"drain":    `"why": "a"`,
		"decision": `"at": ` + someTime,
	})
	expect(t, "same", decodeSaved(t, nil).Same(changed), true)
}

// setNonZero gives a variable some value other than its zero value.
func setNonZero(v reflect.Value) {
	switch {
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Unix(1, 0)))
	case v.Type() == reflect.TypeFor[netip.AddrPort]():
		v.Set(reflect.ValueOf(web1))
	case v.Kind() == reflect.Struct:
		setNonZero(v.Field(0))
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	case v.Kind() == reflect.String:
		v.SetString("a")
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	default:
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
	}
}

// ignoredBy returns the names of the fields whose change a comparison does not notice, separated by spaces.
func ignoredBy[T any](same func(T, T) bool) string {
	var names []string
	structType := reflect.TypeFor[T]()
	for i := range structType.NumField() {
		var zero, changed T
		setNonZero(reflect.ValueOf(&changed).Elem().Field(i))
		if same(zero, changed) {
			names = append(names, structType.Field(i).Name)
		}
	}
	return strings.Join(names, " ")
}

// A new field that the comparison forgets would be saved only together with some other change.
func TestOnlyListedFieldsAreIgnored(t *testing.T) {
	sameSaved := func(a, b SavedService) bool { return a.Same(&b) }

	expect(t, "Kept", ignoredBy(sameSaved), "QuorumTold")
	expect(t, "KeptServer", ignoredBy(SavedServer.same), "Reason Held")
	expect(t, "KeptCheck", ignoredBy(SavedCheck.same), "Reason Cause Memory At")
	expect(t, "KeptDrain", ignoredBy(SavedDrain.same), "Why")
	expect(t, "DecisionRecord", ignoredBy(DecisionRecord.same), "At Problem Floor")
	expect(t, "KeptCommands", ignoredBy(SavedOverrides.same), "")
	expect(t, "KeptStep", ignoredBy(SavedStep.same), "")
	expect(t, "Mark", ignoredBy(AdminState.same), "")
	expect(t, "Absent", ignoredBy(Absent.same), "")
	expect(t, "Startup", ignoredBy(Startup.same), "")
}

func TestAMissingPartDiffersFromAnEmptyOne(t *testing.T) {
	var none *SavedService
	without, with := &SavedService{}, &SavedService{Step: &SavedStep{}}

	expect(t, "both without a step", without.Same(&SavedService{}), true)
	expect(t, "a step appears", without.Same(with), false)
	expect(t, "a step disappears", with.Same(without), false)
	expect(t, "nothing was saved before", none.Same(without), false)
	expect(t, "nothing is saved now", without.Same(none), false)
}

func TestSavedServersAreFoundByAddress(t *testing.T) {
	var none *SavedService
	kept := &SavedService{Servers: []SavedServer{{Addr: web1}, {Addr: web2}}}

	expect(t, "a saved server", kept.Server(web2), &kept.Servers[1])
	expect(t, "another server", kept.Server(web3), nil)
	expect(t, "without saved state", none.Server(web1), nil)
}

func TestTheOutcomeOfASavedCheckFollowsFromItsState(t *testing.T) {
	for state, outcome := range map[State]check.Outcome{
		StateUp:      check.Pass,
		StateDown:    check.Fail,
		StateUnknown: check.Unknown,
	} {
		saved := SavedCheck{State: state, Reason: "why", Standby: true, Memory: "memo"}
		want := check.Result{Outcome: outcome, Reason: "why", Standby: true, Memory: "memo"}
		expect(t, state.String(), saved.Result(), want)
	}
}
