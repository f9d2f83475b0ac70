package cli

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

func TestWhyGivesEachAnswerOnce(t *testing.T) {
	now := time.Now()
	for _, tt := range []struct {
		difference string
		change     func(*serverStory)
		isSame     bool
	}{
		{"age", func(s *serverStory) { s.Server.Since = now.Add(-3 * time.Second) }, true},
		{"duration of a check", func(s *serverStory) { s.Server.Checks[0].TookMS = 7 }, true},
		{"result of a check", func(s *serverStory) { s.Server.Checks[0].Reason = "timeout" }, false},
		{"state", func(s *serverStory) { s.Server.State = model.StateUp }, false},
		{"port", func(s *serverStory) { s.Server.Addr = "192.168.0.1:443" }, false},
		{"rotation", func(s *serverStory) { s.Serving = true }, false},
		{"outages", func(s *serverStory) { s.Outages = make([]history.Outage, 2) }, false},
		{"problem", func(s *serverStory) { s.Problems = problem.If(problem.RemedyGaveUp, "why") }, false},
		{"wait", func(s *serverStory) { s.Entries = []history.Entry{{Kind: history.RemedyWaiting, Reason: "why"}} }, false},
		{"remedy", func(s *serverStory) { s.Entries = []history.Entry{{Kind: history.RemedySkipped, Reason: "why"}} }, false},
	} {
		var stories []serverStory
		for _, name := range []string{"shop", "blog", "wiki"} {
			server := status.ServerStatus{Addr: "192.168.0.1:80", State: model.StateDown, Since: now, Checks: make([]status.CheckStatus, 1)}
			stories = append(stories, serverStory{Name: name, Server: server})
		}
		tt.change(&stories[1])
		var out strings.Builder

		for _, story := range mergeStories(stories) {
			story.print(&page{out: &out}, now)
		}

		want, answers := "The same applies in wiki.", 2
		if tt.isSame {
			want, answers = "The same applies in blog, wiki.", 1
		}
		if got := out.String(); !strings.Contains(got, want) || strings.Count(got, "In the last 7 days") != answers {
			t.Errorf("another %s: want %d answers and %q, got\n%s", tt.difference, answers, want, got)
		}
	}
}
