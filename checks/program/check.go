package program

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

// Exec passes when a program ends with exit code 0. The program may also set the weight
// of the server. Use [NewExec].
type Exec struct {
	command    Command
	convention Convention
	weight     WeightSource
}

// NewExec makes a check of a command. Each run looks for the program anew, so it may be
// installed later.
func NewExec(c Command, convention Convention, weight WeightSource) (*Exec, error) {
	err := errors.Join(c.mistakes(), convention.mistake(), weight.mistake())
	if err != nil {
		return nil, err
	}
	c.Args, c.Env, c.Stdin = slices.Clone(c.Args), slices.Clone(c.Env), bytes.Clone(c.Stdin)
	return &Exec{c, convention, weight}, nil
}

// Check implements [check.Check]. The program gets the server in its environment, and
// with some conventions in its arguments.
func (c *Exec) Check(ctx context.Context, t check.Target) check.Result {
	r := check.Start(ctx)
	// Children get no time to detach, because that would add to the response time.
	out, err := c.convention.apply(c.command, t).run(ctx, graces{term: termGrace})
	switch {
	case errors.Is(err, ErrStopped):
		r.AddStep("program stopped%s", firstOutputLine(out))
		return r.Stopped()
	case err != nil:
		return check.FailResult(check.Local, "%v", err)
	}
	return c.Judge(out, t)
}

// Judge returns the result for a program that has ended.
func (c *Exec) Judge(out Output, t check.Target) check.Result {
	return c.weight.advise(verdict(out), out, t)
}

// verdict judges a program that was not stopped.
func verdict(out Output) check.Result {
	switch {
	case out.Signal != 0:
		return check.FailResult(check.Signal, "killed by %s%s", unix.SignalName(out.Signal), firstOutputLine(out))
	case out.ExitCode != 0:
		return check.FailResult(check.Exit, "exit code %d%s", out.ExitCode, firstOutputLine(out))
	}
	return check.PassResult("exit code 0%s", firstOutputLine(out))
}

// firstOutputLine returns the first line of the output for the end of a reason.
func firstOutputLine(out Output) string {
	for _, text := range [][]byte{out.Stdout, out.Stderr} {
		if line := textfmt.OneLine(string(text)); line != "" {
			return ": " + line
		}
	}
	return ""
}

// String returns the identity of the check. The environment and the input appear as
// digests, because they may contain passwords.
func (c *Exec) String() string {
	var id check.Identity
	id.Word("exec")
	for _, arg := range c.command.Args {
		id.Word(arg)
	}
	id.Environment(c.command.Env)
	id.Field("dir", c.command.Dir)
	id.Digest("stdin", c.command.Stdin)
	id.Number("output_limit", c.command.OutputLimit, 0)
	id.Field("user", c.command.User)
	id.Field("convention", string(c.convention))
	id.Field("weight_from", string(c.weight))
	return id.String()
}

// Simulate implements [check.Simulator].
func (c *Exec) Simulate(ctx context.Context, t check.Target, a check.Reply) check.Result {
	r, err := a.Start(ctx)
	if err != nil {
		return r.Failed(err)
	}
	return c.Judge(Output{Stdout: []byte(a.Text), ExitCode: a.Code}, t)
}
