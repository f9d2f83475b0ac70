package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v3"
)

const (
	// completionRequest is the last argument when a shell asks for candidates. The library then prints
	// lines of "word:description" instead of running the command.
	completionRequest = "--generate-shell-completion"

	// libraryCompletion is the hidden command that prints the library's scripts.
	libraryCompletion = "completion-script"
)

// bashCompletion replaces the library's script, which evaluates the unfinished line, command substitutions
// included, and needs the package bash-completion.
const bashCompletion = `# Completion of luavs for bash: source <(luavs completion bash)
_luavs() {
  local word=${COMP_WORDS[COMP_CWORD]} request=("${COMP_WORDS[0]/#\~\//$HOME/}")
  ((COMP_CWORD == 1)) || request+=("${COMP_WORDS[1]}")
  [[ $word != -* ]] || request+=(-)
  local candidates=$("${request[@]}" ` + completionRequest + ` 2>/dev/null | cut -d: -f1)
  mapfile -t COMPREPLY < <(compgen -W "$candidates" -- "$word")
}
complete -o default -F _luavs luavs
`

// fishFiles follows the library's script, which completes no file names.
const fishFiles = "\ncomplete -c luavs -n 'not __fish_use_subcommand; and not __fish_seen_subcommand_from help completion' -F\n"

var shells = []string{"bash", "zsh", "fish"}

func completionCommand() command {
	return command{
		name:     "completion",
		operands: operands{syntax: strings.Join(shells, "|"), min: 1, max: 1, noun: "shell"},
		summary:  "Print the completion script for a shell",
		example:  "luavs completion bash > /etc/bash_completion.d/luavs",
		run:      func(args []string, env Env) error { return printCompletion(args[0], env) },
	}
}

func printCompletion(shell string, env Env) error {
	if !slices.Contains(shells, shell) {
		return usagef("completion: %q is not %s", shell, anyOf(shells))
	}
	if shell == "bash" {
		_, err := io.WriteString(env.Out, bashCompletion)
		return err
	}
	err := runCompleter([]string{libraryCompletion, shell}, env)
	if err == nil && shell == "fish" {
		_, err = io.WriteString(env.Out, fishFiles)
	}
	return err
}

// runCompleter lets the library print candidates or a script. It runs none of the commands.
func runCompleter(args []string, env Env) error {
	root := &cli.Command{
		Name:                       "luavs",
		Writer:                     env.Out,
		ErrWriter:                  env.Err,
		HideHelpCommand:            true,
		EnableShellCompletion:      true,
		ShellCompletionCommandName: libraryCompletion,
		ExitErrHandler:             func(context.Context, *cli.Command, error) {}, // Main decides the exit code
	}
	for _, g := range groups() {
		for _, c := range g.commands {
			root.Commands = append(root.Commands, &cli.Command{Name: c.name, Usage: c.summary, Flags: c.flags, ShellComplete: complete})
		}
	}
	return root.Run(context.Background(), append([]string{"luavs"}, args...))
}

// complete prints the candidates for the next argument of a command.
func complete(ctx context.Context, c *cli.Command) {
	root := c.Root()
	switch c.Name {
	case "completion":
		fmt.Fprintln(root.Writer, strings.Join(shells, "\n"))
	case "help":
		for _, topic := range root.VisibleCommands() {
			fmt.Fprintln(root.Writer, topic.Name)
		}
	default:
		// The library leaves the back quotes of placeholders in its descriptions.
		out := root.Writer
		var candidates strings.Builder
		root.Writer = &candidates
		cli.DefaultCompleteWithFlags(ctx, c)
		fmt.Fprint(out, strings.ReplaceAll(candidates.String(), "`", ""))
	}
}
