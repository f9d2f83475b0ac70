package notify

import (
	"fmt"
	"testing"
	"time"

	"luavs/engine/model/problem"
)

func TestASummaryMergesAndSortsItsLines(t *testing.T) {
	degraded := func(number int) problem.Problem {
		p := serverProblem(problem.ServerDegraded, "shop", number)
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

	// Each want ends with a line break.
	tests := []struct {
		rule     string
		problems []problem.Problem
		want     string
	}{
		{
			rule: "what clients notice comes first",
			problems: []problem.Problem{
				degraded(2), serverDown("shop", 1), noRoute("shop"), serviceDown("shop"), isolated(),
			},
			want: `
No server responds to this director; LuaVS keeps them in rotation for now (since TIME)
shop has no server (tcp 10.0.0.1:80, since TIME): all down; 1 server down: refused (web1); 1 server degraded: load 2 (web2)
  (server-degraded) Look.
Clients of shop are affected: no-route (tcp 10.0.0.1:80, since TIME)
  A route is missing. (none found)
  Add it.

LuaVS now has 5 open problems in total. Run luavs status for details.
`,
		},
		{
			rule:     "outages share a sentence, and keep their own facts",
			problems: []problem.Problem{serviceDown("shop"), serviceDown("blog")},
			want: `
shop, blog have no server: all down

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
			rule:     "further outages are still named",
			problems: outagesOf(numbered...),
			want: `
site20 has no server (tcp 10.0.1.1:20, since TIME): all down
site21 has no server: all down

`,
		},
		{
			rule:     "a machine in several virtual servers is named once",
			problems: []problem.Problem{serverDown("blog", 1), serverDown("shop", 1)},
			want: `
blog, shop: 1 server down: refused (web1)

`,
		},
		{
			rule:     "advice is given once for each kind of problem",
			problems: []problem.Problem{degraded(1), degraded(2)},
			want: `
shop: 1 server degraded: load 1 (web1); 1 server degraded: load 2 (web2)
  (server-degraded) Look.

`,
		},
		{
			rule:     "only five reasons of a virtual server are listed",
			problems: withOwnReasons,
			want:     "reason 5 (web5); 17 servers down: other reasons (web6, web7, web8 and 14 more)\n",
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
