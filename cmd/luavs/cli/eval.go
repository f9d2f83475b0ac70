package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/urfave/cli/v3"
	"golang.org/x/term"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/control/request"
	"luavs/luaapi/lua/compile"
)

const (
	maxCode  = 32 << 10 // bytes; with JSON's escapes, the usual code of this size fits in a request
	maxWidth = 100      // a longer result gets a line for each item
)

type evalOptions struct {
	socket, policy string
	asJSON         bool
}

func evalCommand() command {
	o := &evalOptions{}
	return command{
		name:      "eval",
		operands:  operands{syntax: "[CODE]", max: 1, endsWithText: true},
		summary:   "Run Lua code inside a running policy, or open a prompt there",
		example:   "luavs eval 'services.web:down()'",
		rawOutput: true, // for the prompt; results are made safe below
		flags: []cli.Flag{
			listenFlag(&o.socket),
			stringFlag("policy", &o.policy, "run it in this policy `FILE` (path or file name), if there are several"),
			boolFlag("json", &o.asJSON, "print the results as a JSON array, and the output of print to standard error"),
		},
		run: withClient(&o.socket, o.run),
	}
}

func (o *evalOptions) run(client *api.Client, args []string, env Env) error {
	e := evaluator{evalOptions: o, client: client, out: terminal.Writer{Writer: env.Out}, errs: terminal.Writer{Writer: env.Err}}
	if in, isFile := env.In.(*os.File); len(args) == 0 && isFile && term.IsTerminal(int(in.Fd())) {
		return e.interact(in, env.Out)
	}
	code, err := readCode(args, env.In)
	if err != nil {
		return err
	}
	ctx, stop := untilSignal()
	defer stop()
	return e.eval(ctx, code)
}

// readCode returns the operand, or else standard input.
func readCode(args []string, in io.Reader) (string, error) {
	if len(args) > 0 && args[0] != "-" {
		return args[0], nil
	}
	code, err := io.ReadAll(io.LimitReader(in, maxCode+1))
	if err != nil {
		return "", fmt.Errorf("eval: read the code: %w", err)
	}
	return string(code), nil
}

// An evaluator sends code to one policy, and prints the results.
type evaluator struct {
	*evalOptions
	client    *api.Client
	out, errs io.Writer
}

func (e evaluator) interact(in *os.File, out io.Writer) error {
	if _, err := e.complete(context.Background(), ""); err != nil { // before the user has typed anything
		return err
	}
	fmt.Fprintln(e.out, "This code runs inside the live policy. Tab completes names, Ctrl-C cancels, and Ctrl-D exits.")
	hintAtLocal := sync.OnceFunc(func() {
		fmt.Fprintln(e.errs, `hint: a local variable lasts for one input only; leave out "local" to keep it`)
	})
	return terminal.RunPrompt(in, out, terminal.Language{
		IsIncomplete: compile.IsIncomplete,
		JoinLines:    compile.JoinLines,
		Complete:     e.complete,
		Run: func(ctx context.Context, code string) {
			if err := e.eval(ctx, code); err != nil {
				fmt.Fprintln(e.errs, "error:", err)
			}
			if strings.HasPrefix(strings.TrimSpace(code), "local ") {
				hintAtLocal()
			}
		},
	})
}

func (e evaluator) complete(ctx context.Context, path string) ([]string, error) {
	return e.client.Complete(ctx, request.Eval{Policy: e.policy, Code: path})
}

func (e evaluator) eval(ctx context.Context, code string) error {
	if len(code) > maxCode {
		return fmt.Errorf("the code is longer than %d bytes; put it in the policy as a function, and call that", maxCode)
	}
	printed := e.out
	if e.asJSON {
		printed = e.errs
	}
	result, err := e.client.Eval(ctx, request.Eval{Policy: e.policy, Code: code}, func(line string) { fmt.Fprintln(printed, line) })
	switch {
	case err != nil && ctx.Err() != nil:
		return errors.New("cancelled")
	case err != nil:
		return err
	case result.Error != "":
		return errors.New(result.Error)
	case e.asJSON:
		fmt.Fprintln(e.out, jsonText(append([]any{}, result.Values...), ""))
		return nil
	}
	for _, v := range result.Values {
		fmt.Fprintln(e.out, readable(v))
	}
	return nil
}

// readable returns a string as it is, and other values as JSON.
func readable(v any) string {
	switch v := v.(type) {
	case nil:
		return "nil"
	case string:
		return v
	}
	if line := jsonText(v, ""); len(line) <= maxWidth {
		return line
	}
	return jsonText(v, "  ")
}

func jsonText(v any, indent string) string {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", indent)
	encoder.Encode(v) // it was decoded from JSON
	return string(bytes.TrimSpace(text.Bytes()))
}
