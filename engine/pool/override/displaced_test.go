package override

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
)

var subjectOfWeb1 = history.Subject{Service: "web", Addr: "web1"}

func drainBy(owner model.Owner, by, why string) model.AdminStateSet {
	return model.AdminStateSet{{Kind: model.AdminDrain, Owner: owner, By: by, Why: why}}
}

func TestAnOperatorIsWarnedOfDisplacingAMark(t *testing.T) {
	const restore = " on web1; to restore it, run: luavs drain web1 --service web --why disk"
	alice, bob := Author{Owner: operator, By: "alice"}, Author{Owner: operator, By: "bob"}
	byAlice := drainBy(operator, "alice", "disk")
	byBob := drainBy(operator, "bob", "")
	expiring := drainBy(operator, "alice", "disk")
	expiring[0].Expires = time.Now().Add(time.Hour)
	for name, tt := range map[string]struct {
		author        Author
		before, after model.AdminStateSet
		want          string
	}{
		"untouched":     {bob, byAlice, byAlice, ""},
		"her own":       {alice, byAlice, nil, ""},
		"with --owner":  {Author{Owner: deploy, By: "bob"}, drainBy(deploy, "alice", ""), nil, ""},
		"a source's":    {bob, drainBy(model.OwnerSource, "", ""), nil, ""},
		"a colleague's": {bob, byAlice, nil, "this ends the drain by alice (disk)" + restore},
		"reworded":      {bob, byAlice, byBob, "this replaces the drain by alice (disk)" + restore},
		"a new expiry":  {alice, byAlice, expiring, "this replaces the drain by alice (disk)" + restore},
		"the policy's": {bob, drainBy(model.OwnerPolicy, "", ""), nil,
			"this ends the drain by " + history.ByPolicy + " (no reason given) on web1; " +
				"only its owner can restore it; to take the server out yourself, run: luavs drain web1 --service web"},
	} {
		got := tt.author.Displacements(subjectOfWeb1, "web1", tt.before, tt.after)

		expect(t, name, strings.Join(got, "\n"), tt.want)
	}
}

func TestTheCommandThatRestoresAMark(t *testing.T) {
	now := time.Now()
	for flags, m := range map[string]model.AdminState{
		"":                   {Owner: model.OwnerPolicy.Named("roll")},
		" --owner deploy":    {Owner: deploy},
		" --deadline 1m0s":   {Since: now.Add(-time.Hour), Until: now.Add(time.Minute)},
		" --deadline 1h0m0s": {Since: now.Add(-time.Hour), Until: now},
		" --sessions":        {Sessions: true},
		" --for 1m0s":        {Expires: now.Add(time.Minute)},
		" --for 1s":          {Expires: now},
		" --why 'bad disk'":  {Why: "bad disk"},
	} {
		m.Kind = model.AdminDrain

		expect(t, "command", restoringCommand(subjectOfWeb1, m, now), "luavs drain web1 --service web"+flags)
	}
}

func TestTheReasonOfAResumeNamesWhatRemains(t *testing.T) {
	const staysOut = "it stays out because of the drain by alice as deploy (release)"
	remaining := drainBy(deploy, "alice", "release")

	expect(t, "without other marks", ResumeReason("fixed", nil), "fixed")
	expect(t, "without a reason", ResumeReason("", remaining), staysOut)
	expect(t, "with both", ResumeReason("fixed", remaining), "fixed; "+staysOut)
}
