package cli

import (
	"fmt"
	"io"
	"strings"

	"luavs/cmd/luavs/terminal"
)

// helpWidth is the width of all help in columns, also in a pipe, so that it fits a pager.
const helpWidth = 80

const overviewStart = `LuaVS is a Lua-scriptable health-check and policy engine for IPVS (Linux Virtual
Server).

usage: luavs COMMAND [flags] [arguments]
`

const overviewEnd = `
Run "luavs help COMMAND" for the flags of a command and an example.
Run "man 5 luavs" for the reference of the policy language.
`

func helpCommand() command {
	return command{
		name:     "help",
		operands: operands{syntax: "[COMMAND]", max: unlimited},
		summary:  "List the commands, or describe one",
		example:  "luavs help drain",
		run:      printHelp,
	}
}

func printHelp(args []string, env Env) error {
	if len(args) == 0 {
		printOverview(env.Out)
		return nil
	}
	c, err := findCommand(args[0])
	if err != nil {
		return err
	}
	printCommandHelp(env.Out, c)
	return nil
}

// printOverview lists all commands.
func printOverview(w io.Writer) {
	const nameWidth = len("maintenance")
	fmt.Fprint(w, overviewStart)
	for _, g := range groups() {
		fmt.Fprintf(w, "\n%s:\n", g.title)
		for _, c := range g.commands {
			printWrapped(w, fmt.Sprintf("  %-*s  ", nameWidth, c.name), c.summary)
		}
	}
	fmt.Fprint(w, overviewEnd)
}

// printCommandHelp does not wrap the example, because the reader may copy it.
func printCommandHelp(w io.Writer, c command) {
	printWrapped(w, "usage: luavs "+c.name+" ", "[flags] "+c.operands.syntax)
	fmt.Fprintln(w)
	printWrapped(w, "", c.summary+".")
	fmt.Fprintf(w, "\nExample:\n  %s\n\nFlags:\n", c.example)

	var flags []flagHelp
	for _, flag := range c.flags {
		syntax, usage, _ := strings.Cut(flag.String(), "\t")
		flags = append(flags, flagHelp{syntax, usage})
	}
	flags = append(flags, flagHelp{"--help, -h", "show help"})
	syntaxWidth := 0
	for _, flag := range flags {
		syntaxWidth = max(syntaxWidth, len(flag.syntax))
	}
	for _, flag := range flags {
		printWrapped(w, fmt.Sprintf("  %-*s  ", syntaxWidth, flag.syntax), flag.usage)
	}
}

// flagHelp has the two columns in which the help describes a flag.
type flagHelp struct{ syntax, usage string }

// printWrapped prints a text after a label, and continues it below its own beginning.
func printWrapped(w io.Writer, label, text string) {
	for _, line := range terminal.Wrap(text, helpWidth-len(label)) {
		fmt.Fprintln(w, label+strings.TrimSpace(line))
		label = strings.Repeat(" ", len(label))
	}
}
