package checks

import (
	"cmp"
	"context"
	"io"
	"strings"

	"luavs/checks/check"
	"luavs/checks/httpcheck"
	"luavs/checks/poller"
	"luavs/checks/program"
)

// Simulate returns what a check makes of a reply, by its own settings, and takes as long as the run would.
// It opens no connection and starts no program. A kind that it does not know passes if the server answers.
func Simulate(ctx context.Context, c check.Check, t check.Target, a check.Reply) check.Result {
	r := check.Start(ctx)
	if a.Reach <= unnoticed(c) && unnoticed(c) != check.Answers {
		a.Reach, a.After = check.Answers, 0
	}
	if a.Reach <= check.Hangs {
		r.AddStep("connected")
	}
	err := a.Await(ctx)
	switch c := c.(type) {
	case Agent:
		if err == nil && a.Text == "" {
			a.Text = "up ready 100%"
		}
		return c.result(r, t, strings.TrimSpace(a.Text), err)
	case UDP:
		if err != nil || a.Text != "" {
			return c.result(r, []byte(a.Text), err)
		}
	case *program.Exec:
		if err == nil {
			return c.Judge(program.Output{Stdout: []byte(a.Text), ExitCode: a.Code}, t)
		}
	}
	if err == nil {
		err = judgeReply(r, c, t, a)
	}
	return r.Result(err)
}

// unnoticed returns the worst state of a server in which a check still passes.
func unnoticed(c check.Check) check.Reach {
	switch c := c.(type) {
	case ICMP:
		return check.Refuses
	case TCP:
		if len(c.Steps) == 0 && len(c.Expect) == 0 && c.ExpectMatch == nil {
			return check.Hangs
		}
	}
	return check.Answers
}

func judgeReply(r *check.Run, c check.Check, t check.Target, a check.Reply) error {
	switch c := c.(type) {
	case *httpcheck.HTTPCheck:
		return c.JudgeReply(r, a)
	case TCP:
		return judgeText(r, c, t, a.Text)
	case *HandshakeCheck:
		return cmp.Or(c.client.JudgeReply(r, a), judgeText(r, TCP{Steps: c.set.Steps}, t, a.Text))
	case *GRPCCheck:
		return cmp.Or(c.http.JudgeReply(r, check.Reply{Expires: a.Expires}), c.judgeName(r, cmp.Or(a.Text, "SERVING")))
	case DNS:
		if a.Records == nil {
			c.Answers, c.AnswerMatch, c.MinAnswers = nil, nil, 0
		}
		return c.judgeRecords(r, cmp.Or(a.Text, c.codes()[0]), func(yield func(string, error) bool) {
			for _, record := range a.Records {
				if text, _ := canonicalAnswer(c.typeName(), record); !yield(text, nil) {
					return
				}
			}
		})
	}
	return nil
}

// judgeText has the check talk to a server that sends a text, whatever it receives.
func judgeText(r *check.Run, c TCP, t check.Target, text string) error {
	if text == "" || unnoticed(c) != check.Answers {
		return nil
	}
	session := c.NewSession()
	defer session.Free()
	return poller.RunSession(r, struct {
		io.Reader
		io.Writer
	}{strings.NewReader(text), io.Discard}, session, t.Addr)
}
