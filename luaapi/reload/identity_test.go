//go:build !mutate

package reload

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/model/problem"
	"luavs/engine/store/identity"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/servertest"
)

// A declarationKind describes a policy with several declarations of one kind. Only the one with the ID "subject" has
// any state, so a test notices if that state is lost or goes to another.
type declarationKind struct {
	// frame is the first line of the policy. It ends with the beginning of a list, which has one declaration in each
	// further line, and end closes it.
	frame, end string

	// declaration is an expression. ID stands for a string, and SUBJECT says whether that is "subject".
	declaration string

	// observe returns the state of the declaration with an index, which must contain want for the subject. If it is nil,
	// the declarations print "acts" with their ID, which only the subject may do, and only once.
	observe func(b *testbed, index int) string
	want    string

	// firstRun is how long a schedule delays the first run.
	firstRun time.Duration

	endsAtRestart bool
}

// reactionTime is enough for the remedies and notifiers of these tests to act on a failed server.
const reactionTime = 12 * time.Second

// withFailedServer declares web, whose second server is down.
const withFailedServer = `virtual_server "10.0.0.1:80" { name = "web", real_server "192.168.0.1:80", ` +
	`real_server "192.168.0.2:80" { check = check.lua { every = "2s", fall = 1, function() return false end } } } `

const (
	topLevel   = withFailedServer + `local _ = {`
	dailyCheck = `check.lua { every = "24h", fall = 1, function() return ID ~= "subject", ID end }`
)

func remedyKind(fields string) declarationKind {
	return declarationKind{frame: topLevel, end: "}", declaration: `on("down", remedy { ` + fields +
		`max = 1, grace = "1s", only_if = function() return ID == "subject" end, function() print("acts " .. ID) end })`}
}

// lineOf returns the position of the declaration with an index.
func lineOf(index int) string { return fmt.Sprintf("web.lua:%d", index+2) }

// declarationKinds must have a row for each [identity.Kind].
var declarationKinds = map[string]declarationKind{
	"remedy":           remedyKind(""),
	"remedy with once": remedyKind("once = true, "),
	"window": {
		frame: topLevel, end: "}",
		declaration: `window { cron = SUBJECT and "0 * * * *" or "0 2 1 6 *", duration = "2h", ` +
			`enter = function() print("acts " .. ID) end, leave = function() print("acts " .. ID) end }`,
	},
	"notifier": {
		frame: topLevel, end: "}",
		declaration: `notify.call { min_severity = SUBJECT and "warning" or "critical", ` +
			`gather = "1s", pause = 0, function() print("acts " .. ID) end }`,
	},
	"job": {
		frame: topLevel, end: "}", firstRun: time.Minute,
		declaration: `cron("1 0 * * *", { timezone = "UTC" }, function() assert(ID ~= "subject", "it broke") end)`,
		want:        "it broke",
		observe: func(b *testbed, index int) string {
			for _, job := range b.status().Jobs() {
				if job.Name == lineOf(index) {
					return job.Last.Error
				}
			}
			return "no such job"
		},
	},
	"handler": {
		frame: topLevel, end: "}", endsAtRestart: true,
		declaration: `on("down", function() assert(ID ~= "subject", "it broke") end)`,
		want:        "it broke",
		observe: func(b *testbed, index int) string {
			failures := strings.Join(problem.FailuresOf(b.active("web.lua").Config().Problems()), "\n")
			_, failure, _ := strings.Cut(failures, lineOf(index)+" failed")
			return failure
		},
	},
	"check": {
		frame: `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", check = {`, end: "} }",
		declaration: dailyCheck, want: "down subject", observe: checkResult,
	},
	"check of one server": {
		frame: `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" { check = check.any {`, end: "} } }",
		declaration: dailyCheck, want: "down subject", observe: checkResult,
	},
	"tracked check": {
		frame: withFailedServer + `announce "203.0.113.1" { track = {`, end: "} }", endsAtRestart: true,
		declaration: dailyCheck, want: "down: subject",
		observe: func(b *testbed, index int) string {
			return b.active("web.lua").Config().Tracks[index].State.Get().Failure()
		},
	},
	"source": {
		frame: `virtual_server "10.0.0.1:80" { servers_from = {`, end: "} }",
		declaration: `source.lua { allow_empty = true, function() if ID ~= "subject" then return {} end ` +
			`assert(not store.get "listed") store.set("listed", true) return { "192.168.0.1:80" } end }`,
		want:    "1=1",
		observe: func(b *testbed, _ int) string { return b.table() },
	},
}

func checkResult(b *testbed, index int) string {
	check := b.status().Policies[0].Services[0].Servers[0].Checks[index]
	return fmt.Sprint(check.State, " ", check.Reason)
}

// policy returns the file with the given IDs. With hasSameCode, the declarations differ only in a captured variable.
func (k declarationKind) policy(ids []string, hasSameCode bool) string {
	lines := []string{k.frame}
	for _, id := range ids {
		code := strings.ReplaceAll(k.declaration, "SUBJECT", fmt.Sprint(id == "subject"))
		if hasSameCode {
			lines = append(lines, fmt.Sprintf("(function(ID) return %s end)(%q),", code, id))
		} else {
			lines = append(lines, strings.ReplaceAll(code, "ID", `"`+id+`"`)+",")
		}
	}
	return strings.Join(append(lines, k.end), "\n")
}

// editAnother inserts a new ID, or deletes or moves one that is not the subject.
func editAnother(random *rand.Rand, ids []string, newID string) []string {
	i := random.IntN(len(ids))
	inserted := newID
	if ids[i] != "subject" && random.IntN(3) > 0 {
		inserted = ids[i]
		ids = slices.Delete(ids, i, i+1)
		if random.IntN(2) == 0 {
			return ids
		}
	}
	return slices.Insert(ids, random.IntN(len(ids)+1), inserted)
}

func TestEditingAnotherDeclarationChangesNothingAboutThisOne(t *testing.T) {
	servertest.Slow(t)
	for kind := range identity.Kinds {
		if _, isTested := declarationKinds[kind.String()]; !isTested {
			t.Errorf("declarationKinds has no row for the kind %q", kind)
		}
	}
	const seeds = 2
	for name, kind := range declarationKinds {
		for seed := range uint64(seeds) {
			t.Run(fmt.Sprint(name, " ", seed), func(t *testing.T) { kind.survivesEdits(t, seed) })
		}
	}
}

func (k declarationKind) survivesEdits(t *testing.T, seed uint64) {
	const edits, editsPerRestart = 9, 3
	random := rand.New(rand.NewPCG(seed, 1))
	hasSameCode := seed%2 == 1
	ids := []string{"first", "subject", "last"}
	initial := setup{files: files{"web.lua": k.policy(ids, hasSameCode)}, savesState: true, allow: luatest.Everything}
	initial.simulate(t, func(t *testing.T, b *testbed) {
		pass(reactionTime + k.firstRun)
		for step := 0; step < edits && !t.Failed(); step++ {
			ids = editAnother(random, ids, fmt.Sprint("new", step))
			restarts := step%editsPerRestart == 1 && !k.endsAtRestart
			t.Logf("restart: %v, declarations: %v", restarts, ids)
			b.replacePolicy(k.policy(ids, hasSameCode), restarts)

			if k.observe != nil {
				pass(0)
				expectText(t, "state of the subject", k.observe(b, slices.Index(ids, "subject")), k.want)
				pass(5 * time.Second)
				continue
			}
			pass(reactionTime)
			b.expectLogged(`msg="acts `, 1)
			b.expectLogged(`msg="acts subject`, 1)
		}
	})
}

// replacePolicy activates another web.lua, with a restart or a reload.
func (b *testbed) replacePolicy(policy string, restarts bool) {
	b.t.Helper()
	if !restarts {
		b.write("web.lua", policy)
		b.reload()
		return
	}
	b.stop()
	b.write("web.lua", policy)
	b.start()
}

func TestWhatAnEditOfTheDeclarationItselfKeeps(t *testing.T) {
	const (
		repair  = `remedy { max = 2, backoff = "20s", function(ev) print("old " .. ev.attempt) end }`
		edited  = `remedy { max = 2, backoff = "20s", function(ev) print("new " .. ev.attempt) end }`
		other   = `on("down", remedy { function() end }) `
		db      = `virtual_server "10.0.0.2:80" { name = "db", real_server "192.168.0.3:80", on = { down = fix } } `
		direct  = ` on("down", fix)`
		wrapped = ` on("down", function(ev) fix(ev) end)`
		fix     = `local fix = `
	)
	named := func(remedy string) string { return edit(remedy, "max", `name = "fix", max`) }
	tests := map[string]struct{ before, after, want string }{
		"changed function":     {fix + repair + direct, fix + edited + direct, "new 2"},
		"called by a handler":  {fix + repair + wrapped, fix + edited + wrapped, "new 2"},
		"named, edited, moved": {fix + named(repair) + direct, other + fix + named(edited) + direct, "new 2"},
		"name added":           {fix + edited + direct, other + fix + named(edited) + direct, "new 2"},
		"other scope":          {fix + repair + direct, fix + edited + db, ""},
		"other scope by name":  {fix + named(repair) + direct, fix + named(edited) + db, ""},
		"other event":          {fix + repair + direct, fix + edited + ` on("drained", fix)`, ""},
		"unknown scope":        {fix + repair + direct, fix + edited + wrapped, ""},
		"window that ends": {
			`window { cron = "0 * * * *", duration = "2h", enter = print }`,
			`window { cron = "0 2 1 6 *", duration = "2h", leave = function() print "new leave" end }`,
			"new leave",
		},
		"services of a notifier": {
			`notify.call { gather = "1s", services = { "web" }, function(m) print("new " .. m.subject) end }`,
			fix + `print ` + db + `notify.call { gather = "1s", services = { "web", "db" }, function(m) print("new " .. m.subject) end }`,
			"",
		},
	}
	for name, test := range tests {
		for _, restarts := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", restart ", restarts), func(t *testing.T) {
				initial := setup{files: files{"web.lua": withFailedServer + test.before}, savesState: true}
				initial.simulate(t, func(t *testing.T, b *testbed) {
					pass(reactionTime)
					b.logged.Take()
					b.replacePolicy(withFailedServer+test.after, restarts)
					pass(2 * reactionTime)
					if test.want == "" {
						b.expectLogged(`msg="new `, 0)
						return
					}
					b.expectLogged(`msg="new `, 1)
					b.expectLogged(`msg="`+test.want, 1)
				})
			})
		}
	}
}

func TestAJobWithoutANameDoesNotOverlapItselfAfterAnInsertion(t *testing.T) {
	const grace = `limits { reload_grace = "10m" } `
	const long = `every("10s", function() print "long run" sleep "5m" end) `
	oneFile.with(files{"web.lua": grace + long}).simulate(t, func(t *testing.T, b *testbed) {
		pass(10 * time.Second)
		b.write("web.lua", grace+`every("10s", function() print "short run" end) `+long)
		b.reload()
		pass(20 * time.Second)
		b.expectLogged("long run", 1)
		b.expectLogged("short run", 2)
	})
}

func TestShareAgreesOnIdentitiesWithADirectorThatMissedTheEdit(t *testing.T) {
	const (
		active = `on("down", remedy { once = true, max = 1, function() did "acts" end })
			notify.call { ignore = { "remedy-gave-up" }, function(m) if m.subject:find "refused" then did "acts" end end } `
		idle = `on("down", remedy { once = true, only_if = function() end, print })
			notify.call { min_severity = "critical", function() end } `
	)
	onSite(t, 2, firstCheckedWeb+active, func(s *site) {
		s.respond("*:1", "refused")
		s.expectActions(time.Minute, ". acts, . acts")

		s.lb[0].load(firstCheckedWeb + idle + active)
		s.expectActions(30*time.Second, "")

		s.lb[1].stop()
		s.lb[1].deleteState()
		s.lb[1].load(firstCheckedWeb + idle + active)
		s.lb[1].start()
		s.lb[0].stop()
		s.expectActions(2*time.Minute, "")
	})
}

func TestDirectorsWithTemplatedFilesAgreeAfterDifferentEdits(t *testing.T) {
	const (
		active = `on("down", remedy { name = "reboot", once = true, max = 1, function() did "acts" print "HOST" end })
			notify.call { ignore = { "remedy-gave-up" }, function(m) if m.subject:find "refused" then did "acts" end print "HOST" end } `
		draft = `on("down", remedy { once = true, only_if = function() end, print }) `
	)
	fileOf := func(host string) string { return strings.ReplaceAll(active, "HOST", host) }
	onSite(t, 2, firstCheckedWeb, func(s *site) {
		s.lb[0].load(firstCheckedWeb + draft + `notify.call { services = { "10.0.0.1:80" }, print }`)
		s.lb[1].load(firstCheckedWeb + `on("up", remedy { name = "other", once = true, print })`)
		s.lb[0].load(firstCheckedWeb + draft + fileOf("lb1"))
		s.lb[1].load(firstCheckedWeb + fileOf("lb2"))
		s.expectActions(10*time.Second, "")

		s.respond("*:1", "refused")
		s.expectActions(time.Minute, ". acts, . acts")
	})
}

func TestANewPeerThatStartsAloneDoesNotReplaceThePublishedKeys(t *testing.T) {
	const (
		first  = `on("down", remedy { once = true, print }) `
		second = `on("up", remedy { once = true, function() end }) `
	)
	published := func(d *director) string {
		text, _ := d.set.options.Store.Values(d.folder.path("web.lua")).Get("luavs roster/remedy with once")
		return string(text)
	}
	onSite(t, 2, idlePair+first, func(s *site) {
		s.lb[1].stop()
		s.lb[1].deleteState()
		s.loadEverywhere(idlePair + second + first)
		pass(time.Minute)
		s.lb[1].cut(true)
		s.lb[1].start()
		pass(time.Minute)
		s.lb[1].cut(false)
		pass(time.Minute)

		for _, d := range s.lb {
			expectText(s.T, "the keys on director "+d.name, published(d), `["1+2","1"]`)
		}
	})
}
