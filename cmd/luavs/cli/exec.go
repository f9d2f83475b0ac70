package cli

import (
	"fmt"
	"io"
	"log/slog"
	"os"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/daemon"
	"luavs/ipvs/proxy"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
)

// maxScript limits a script, in bytes.
const maxScript = 1 << 20

type execOptions struct {
	dataplane daemon.Dataplane
	code      *string // nil without -e
	allowed   host.Permissions
}

func execCommand() command {
	o := &execOptions{}
	return command{
		name:      "exec",
		operands:  operands{syntax: "FILE | -e CODE", max: 1},
		summary:   "Run a Lua script once against the IPVS table",
		example:   "luavs exec -e 'print(#ipvs.services())'",
		rawOutput: true,
		flags: append([]cli.Flag{
			dataplaneFlag(&o.dataplane),
			optionalFuncFlag("e", "run this `CODE` instead of a file", o.setCode),
		}, allowFlags(&o.allowed)...),
		run: o.run,
	}
}

func (o *execOptions) run(args []string, env Env) error {
	name, text, err := readScript(o.code, args, env.In)
	if err != nil {
		return err
	}
	ctx, stop := untilSignal()
	defer stop()
	kernel, closeKernel, err := o.dataplane.Open(env.OpenKernel, proxy.Options{})
	if err != nil {
		return err
	}
	defer closeKernel()
	err = policy.Exec(ctx, name, text, policy.Options{
		Kernel: kernel,
		Allow:  permissions(o.allowed, ""),
		Log:    slog.New(slog.NewTextHandler(env.Err, nil)),
		Print:  func(line string) { fmt.Fprintln(env.Out, line) },
	})
	return printMistakes(err, env.Err)
}

func (o *execOptions) setCode(code string) error {
	o.code = &code
	return nil
}

// readScript returns the name and the text of the script: code, a file, or standard input for "-".
func readScript(code *string, words []string, in io.Reader) (name string, text []byte, err error) {
	switch {
	case code != nil && len(words) > 0:
		return "", nil, usagef("exec: either a file or -e CODE, not both")
	case code != nil:
		return "-e", []byte(*code), nil
	case len(words) != 1:
		return "", nil, usagef("exec: no script given; usage: luavs exec FILE | -e CODE")
	case words[0] != "-":
		file, err := os.Open(words[0])
		if err != nil {
			return "", nil, fmt.Errorf("script: %w", err)
		}
		defer file.Close()
		in = file
	}
	text, err = io.ReadAll(io.LimitReader(in, maxScript+1))
	switch {
	case err != nil:
		return "", nil, fmt.Errorf("script: %w", err)
	case len(text) > maxScript:
		return "", nil, fmt.Errorf("script %s: larger than %d bytes", words[0], maxScript)
	}
	return words[0], text, nil
}
