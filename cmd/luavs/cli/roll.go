package cli

import (
	"errors"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/roll"
	"luavs/cmd/luavs/terminal"
)

const defaultRollTimeout = 10 * time.Minute

type rollOptions struct {
	socket string
	roll.Options
}

func rollCommand() command {
	o := &rollOptions{Options: roll.Options{Batch: 1, Timeout: defaultRollTimeout}}
	return command{
		name:        "roll",
		operands:    operands{syntax: "SERVICE -- COMMAND...", min: 2, max: unlimited, noun: "virtual server", endsWithText: true},
		summary:     "Drain each server in turn, run a command for it, and wait until it is healthy again",
		example:     `luavs roll www --deadline 5m -- sh -c 'ssh "$LUAVS_SERVER_IP" sudo ./deploy'`,
		runsProgram: true,
		rawOutput:   true, // of the program
		flags: []cli.Flag{
			listenFlag(&o.socket),
			funcFlag("batch", "update `N` servers at a time (default: 1)", o.setBatch),
			tagFlag(&o.Tags),
			keepFlag(&o.Keep, "stop if fewer than this `AMOUNT` of healthy servers would stay in rotation, such as 2 (default: the keep setting in the policy, or 50%)"),
			stringFlag("deadline", &o.Deadline, "cut off a server's remaining connections after this `DURATION` (default: the drain setting in the policy)"),
			sessionsFlag(&o.Sessions),
			durationFlag("timeout", &o.Timeout, positiveDuration, "`DURATION` allowed for each step: the drain after its deadline, the command, and the recovery"),
			durationFlag("delay", &o.Delay, positiveDuration, "wait this `DURATION` after each batch, and stop if an updated server stops serving"),
			whyFlag(&o.Why),
			boolFlag("service-only", &o.ServiceOnly, "do not drain the machines in other virtual servers"),
			boolFlag("local", &o.Local, "ignore other directors: roll on a VRRP backup, and in a cluster wait for the drain on this director only"),
			boolFlag("unchecked", &o.Unchecked, "accept servers that have no health check"),
			boolFlag("dry-run", &o.DryRun, "print the batches, and change nothing"),
		},
		run: o.run,
	}
}

func (o *rollOptions) setBatch(text string) error {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		return errors.New("want a number of servers, at least 1")
	}
	o.Batch = n
	return nil
}

func (o *rollOptions) run(args []string, env Env) error {
	// The program inherits the file itself, so that it sees a terminal, and its children can outlive the roll.
	program := roll.Command{Args: args[1:], Out: env.output.target, Err: env.Err}
	if err := program.Validate(); err != nil {
		return err
	}
	client, err := newClient(o.socket)
	if err != nil {
		return err
	}
	ctx, stop := untilSignal()
	defer stop()
	ctx, stopHangup := signal.NotifyContext(ctx, lostTerminalSignals()...) // a lost terminal must not strand a drain
	defer stopHangup()
	o.Service, o.Update, o.Progress = args[0], program.Run, terminal.Writer{Writer: env.Out}
	return roll.Run(ctx, client, o.Options)
}

// lostTerminalSignals returns the signals that stop a roll whose operator is gone. It leaves out SIGHUP if that is
// ignored, because a handler would undo nohup. SIGPIPE always counts: it would kill the next update that prints.
func lostTerminalSignals() []os.Signal {
	if signal.Ignored(syscall.SIGHUP) {
		return []os.Signal{syscall.SIGPIPE}
	}
	return []os.Signal{syscall.SIGHUP, syscall.SIGPIPE}
}
