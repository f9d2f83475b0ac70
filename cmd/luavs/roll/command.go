package roll

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"

	"luavs/checks/program"
)

// killAfter is how long a command and its children have to exit after SIGTERM.
const killAfter = 10 * time.Second

// A Command is a program that updates a server. No shell interprets its arguments.
type Command struct {
	Args     []string
	Out, Err io.Writer // they must be safe for concurrent use
}

// Validate returns an error if the program cannot be found.
func (c Command) Validate() error {
	if _, err := exec.LookPath(c.Args[0]); err != nil {
		return fmt.Errorf("the command cannot be run: %w; for shell syntax, use sh -c", err)
	}
	return nil
}

// Run runs the program with a server in its environment.
func (c Command) Run(ctx context.Context, s Server) error {
	return c.run(ctx, s, killAfter)
}

func (c Command) run(ctx context.Context, s Server, grace time.Duration) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	cmd := exec.Command(c.Args[0], c.Args[1:]...)
	cmd.Stdout, cmd.Stderr = c.Out, c.Err
	cmd.WaitDelay = grace
	cmd.Env = append(os.Environ(),
		"LUAVS_SERVICE="+s.Service.Name,
		"LUAVS_SERVER="+s.Addr,
		"LUAVS_SERVER_NAME="+s.Name,
		"LUAVS_SERVER_IP="+s.Key().IP().String(),
		"LUAVS_SERVER_PORT="+strconv.Itoa(int(s.Key().AddrPort().Port())),
		"LUAVS_SERVER_PRIMARY="+strconv.FormatBool(s.Primary),
	)

	// In a session of its own, a timeout also reaches the program's children, and a prompt for a password
	// fails instead of hanging.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return err
	}

	// A child that survived a stop could take its server down after the next roll has resumed it.
	stopped, err := program.WaitOrStop(ctx, cmd, grace)
	if stopped && err == nil {
		return ctx.Err()
	}
	return err
}
