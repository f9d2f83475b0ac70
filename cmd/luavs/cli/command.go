package cli

import (
	"math"
	"slices"
	"strings"

	"github.com/urfave/cli/v3"

	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
)

// A command declares a command of luavs. Its flags write to variables that run reads, so each value serves
// one command line.
type command struct {
	name     string
	operands operands
	summary  string
	example  string
	flags    []cli.Flag
	run      func(args []string, env Env) error

	// likeDaemon applies the flags of this machine's daemon first, as far as the command has them.
	likeDaemon bool

	// runsProgram makes the operands after the first a program and its arguments, which must follow "--".
	runsProgram bool

	// rawOutput lets control characters through to the terminal.
	rawOutput bool
}

// A group is a section of the help.
type group struct {
	title    string
	commands []command
}

// groups returns all commands.
func groups() []group {
	return []group{
		{"Daemon", []command{runCommand(), reloadCommand(), keyCommand()}},
		{"Failover", []command{yieldCommand(), fitCommand()}},
		{"Monitoring", []command{statusCommand(), doctorCommand(), whyCommand(), eventsCommand(), jobsCommand(), topCommand(), dashboardCommand()}},
		{"Policies", []command{
			checkCommand(), planCommand(), testCommand(), tryCommand(), evalCommand(), pauseCommand(), notifyCommand(), importCommand(), libCommand(),
		}},
		{"Virtual servers", []command{closeCommand(), reopenCommand()}},
		{"Real servers", []command{
			drainCommand(), maintenanceCommand(), resumeCommand(), rollCommand(),
			weightCommand(), forceCommand(), addCommand(), removeCommand(), reportCommand(),
		}},
		{"Tools", []command{execCommand(), completionCommand(), versionCommand(), helpCommand()}},
	}
}

// findCommand returns the command with a name. Its error suggests one with a similar name or meaning.
func findCommand(name string) (command, error) {
	var names []string
	for _, g := range groups() {
		for _, c := range g.commands {
			if c.name == name {
				return c, nil
			}
			names = append(names, c.name)
		}
	}
	suggestion := didYouMean(name, names)
	if ours, isSynonym := synonyms[name]; isSynonym {
		suggestion = suggest(ours)
	}
	return command{}, usagef("unknown command %q; luavs help lists them%s", name, suggestion)
}

// didYouMean suggests a known word if one is similar. The library would suggest one for any input.
func didYouMean(typed string, known []string) string {
	nearest, ok := args.Nearest(typed, known)
	if !ok {
		return ""
	}
	return suggest(nearest)
}

// suggest returns a sentence to follow an error.
func suggest(word string) string { return ". Did you mean " + word + "?" }

// operands describes the arguments of a command that are not flags. The zero value allows none.
type operands struct {
	syntax   string // as the help shows them
	min, max int
	noun     string // what is missing if there is none

	// endsWithText lets the operands after the first min be empty.
	endsWithText bool
}

const unlimited = math.MaxInt

var (
	policyPaths  = operands{syntax: "PATH...", min: 1, max: unlimited, noun: "policy"}
	someServers  = operands{syntax: "[SERVER...]", max: unlimited}
	oneServer    = operands{syntax: "SERVER", min: 1, max: 1, noun: "server"}
	someServices = operands{syntax: "SERVICE...", min: 1, max: unlimited, noun: "virtual server"}
)

// usage returns the syntax of the command, without its flags.
func (c command) usage() string {
	return strings.TrimSpace("luavs " + c.name + " " + c.operands.syntax)
}

// checkOperands returns a usage error if the command has too few or too many operands, or an empty one.
func (c command) checkOperands(args []string) error {
	usage := c.usage()
	names := args
	if c.operands.endsWithText {
		names = args[:min(len(args), c.operands.min)]
	}
	switch {
	case len(args) > c.operands.max:
		return usagef("%s: unexpected argument %q; usage: %s", c.name, args[c.operands.max], usage)
	case slices.ContainsFunc(names, isBlank):
		return usagef("%s: an argument is empty, perhaps because a variable is not set; usage: %s", c.name, usage)
	case len(args) >= c.operands.min:
		return nil
	case len(args) == 0:
		return usagef("%s: no %s given; usage: %s", c.name, c.operands.noun, usage)
	}
	expected := textfmt.Count(c.operands.min, "argument")
	return usagef("%s: expected %s, got %d; usage: %s", c.name, expected, len(args), usage)
}

// synonyms maps what other load balancers and service managers call a command to the name of ours. They are only
// suggested, never run, because the commands do not behave quite alike.
var synonyms = map[string]string{
	"configtest": "check",
	"lint":       "check",
	"validate":   "check",
	"verify":     "check",
	"diff":       "plan",
	"dry-run":    "plan",
	"daemon":     "run",
	"serve":      "run",
	"start":      "run",
	"apply":      "reload",
	"disable":    "drain",
	"down":       "drain",
	"maint":      "maintenance",
	"enable":     "resume",
	"ready":      "resume",
	"undrain":    "resume",
	"up":         "resume",
	"delete":     "remove",
	"failover":   "yield",
	"switchover": "yield",
	"info":       "status",
	"list":       "status",
	"ls":         "status",
	"show":       "status",
	"stats":      "status",
	"explain":    "why",
	"history":    "events",
	"log":        "events",
	"logs":       "events",
	"watch":      "top",
}
