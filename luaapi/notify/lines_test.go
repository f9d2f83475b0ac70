package notify

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
)

func TestTheVerbOfALineAgreesWithItsSubjects(t *testing.T) {
	one := []string{"web"}
	two := []string{"web", "dns"}
	tests := []struct {
		subjects        []string
		predicate, want string
	}{
		{one, "has no server in rotation", "web has no server in rotation"},
		{two, "has no server in rotation", "web, dns have no server in rotation"},
		{two, "is on its sorry server", "web, dns are on their sorry server"},
		{two, "serves its clients again", "web, dns serve their clients again"},
		{two, "down: its disk is full", "web, dns down: its disk is full"},
	}
	for _, tt := range tests {
		l := line{subjects: tt.subjects, predicate: tt.predicate}

		if got := l.text(); got != tt.want {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}

func TestLongNamesLeaveRoomInTheSubjectOfAMail(t *testing.T) {
	// Together with ", b, c", this name fills the room for names exactly.
	long := strings.Repeat("a", maxBriefNames-len(", b, c"))
	tests := []struct {
		names []string
		want  string
	}{
		{[]string{long, "b", "c"}, long + ", b, c have no server"},
		{[]string{long, "b", "cc"}, long + " and 2 more have no server"},
	}
	for _, tt := range tests {
		withNotifier(t, "", func(t *testing.T, r *rig) {
			r.setOpen(outagesOf(tt.names...)...)
			r.runUntil(time.Minute)

			m := r.mustHaveAccepted(1)[0]
			if m.headline != tt.want {
				t.Errorf("got the subject %q for a mail, want %q", m.headline, tt.want)
			}
			// Other receivers have room for the names.
			wantContains(t, m.Subject, strings.Join(tt.names, ", "))
		})
	}
}

func TestWhichLinesKeepTheirTextBeyondTwentyReasons(t *testing.T) {
	down := func(server, predicate string) line {
		return line{name: model.ProblemServerDown, subjects: []string{server}, predicate: predicate}
	}
	var lines []line
	for number := 1; number <= maxLines; number++ {
		lines = append(lines, down(fmt.Sprint("web", number), fmt.Sprint("down: reason ", number)))
	}
	withListedReason := down("web21", "down: reason 1")
	withoutSubject := line{name: model.ProblemServerDown, predicate: "A whole sentence."}

	texts := paragraph("", append(lines, withListedReason, withoutSubject))

	text := strings.Join(texts, "\n")
	wantContains(t, text, "web1, web21 down: reason 1")
	wantContains(t, text, "A whole sentence.")
}

func TestASummaryMergesAndSortsItsLines(t *testing.T) {
	degraded := func(number int) model.Problem {
		p := serverProblem(model.ProblemServerDegraded, "shop", number)
		p.Evidence = fmt.Sprint("load ", number)
		p.Advice = "Look."
		return p
	}
	withOwnReasons := serversDown(maxLines + 2)
	for i := range withOwnReasons {
		withOwnReasons[i].Evidence = fmt.Sprint("reason ", i+1)
	}
	var numbered []string
	for number := 1; number <= maxLines+1; number++ {
		numbered = append(numbered, fmt.Sprint("site", number))
	}

	// Each want is a run of whole lines. It begins with a line break, and ends with one.
	tests := []struct {
		rule     string
		problems []model.Problem
		want     string
	}{
		{
			rule: "what clients notice comes first",
			problems: []model.Problem{
				degraded(2), serverDown("shop", 1), noRoute("shop"), serviceDown("shop"), isolated(),
			},
			want: `
No server responds to this director; LuaVS keeps them in rotation for now (since TIME)
shop has no server (tcp 10.0.0.1:80, since TIME): all down
Clients of shop are affected: no-route (tcp 10.0.0.1:80, since TIME)
  A route is missing. (none found)
  Add it.
web1 in shop down: refused
web2 in shop degraded: load 2
  (server-degraded) Look.

LuaVS now has 5 open problems in total. Run luavs status for details.
`,
		},
		{
			rule:     "outages share a sentence, and keep their own facts",
			problems: []model.Problem{serviceDown("shop"), serviceDown("blog")},
			want: `
shop, blog have no server
  shop has no server (tcp 10.0.0.1:80, since TIME): all down
  blog has no server (tcp 10.0.0.2:80, since TIME): all down

`,
		},
		{
			rule:     "the facts of twenty outages are all listed",
			problems: outagesOf(numbered[:maxLines]...),
			want: `
  site20 has no server (tcp 10.0.1.1:20, since TIME): all down

`,
		},
		{
			rule:     "further outages are only counted",
			problems: outagesOf(numbered...),
			want: `
  site20 has no server (tcp 10.0.1.1:20, since TIME): all down
  and 1 more

`,
		},
		{
			rule:     "a machine in several virtual servers is named once",
			problems: []model.Problem{serverDown("blog", 1), serverDown("shop", 1)},
			want: `
web1 down in blog, shop: refused

`,
		},
		{
			rule:     "advice is given once for each kind of problem",
			problems: []model.Problem{degraded(1), degraded(2)},
			want: `
web1 in shop degraded: load 1
  (server-degraded) Look.
web2 in shop degraded: load 2

`,
		},
		{
			rule:     "only twenty reasons are listed",
			problems: append(withOwnReasons, degraded(30)),
			want: `
web20 in shop down: reason 20
web21 in shop, web22 in shop down, for other reasons
web30 in shop affected by server-degraded, for other reasons
`,
		},
	}
	for _, tt := range tests {
		t.Run(tt.rule, func(t *testing.T) {
			withNotifier(t, "", func(t *testing.T, r *rig) {
				// The table was built by the real clock, but the problems must begin in virtual time.
				for i := range tt.problems {
					tt.problems[i].Since = time.Now()
				}

				r.setOpen(tt.problems...)
				r.runUntil(15 * time.Second)

				text := withoutTimes(r.mustHaveAccepted(1)[0].Text)
				wantContains(t, "\n"+text+"\n", tt.want)
			})
		})
	}
}
