package cli

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/terminal"
)

// errHelp is the result of parsing a command line with -h or --help.
var errHelp = errors.New("the command line asks for help")

// dispatch runs the command that a command line names.
func dispatch(args []string, env Env) error {
	if args[len(args)-1] == completionRequest {
		return runCompleter(args, env)
	}
	name, words, err := cutCommand(args)
	if err != nil {
		return err
	}
	c, err := findCommand(name)
	if err != nil {
		return err
	}
	if !c.rawOutput {
		env.Out = terminal.Writer{Writer: env.Out}
		env.Err = terminal.Writer{Writer: env.Err}
	}
	operands, err := c.read(words, env.DaemonFlagsFile)
	if errors.Is(err, errHelp) {
		printCommandHelp(env.Out, c)
		return nil
	}
	if err != nil {
		return err
	}
	return c.run(operands, env)
}

// cutCommand returns the name of the command, and the words that are meant for it. Those include a --listen before
// the name, with which a shell alias can choose the daemon.
func cutCommand(args []string) (name string, words []string, err error) {
	var showsVersion bool
	passOn := func(socket string) error {
		words = append(words, "--listen="+socket)
		return nil
	}
	rest, err := parseFlags(args, &cli.Command{
		Flags:        []cli.Flag{optionalFuncFlag("listen", "", passOn), boolFlag("version", &showsVersion, "")},
		StopOnNthArg: new(1),
	})
	switch {
	case errors.Is(err, errHelp):
		return "help", rest, nil
	case showsVersion:
		return "version", nil, nil
	case err != nil || len(rest) == 0:
		return "", nil, usagef("unknown command %q; expected a command, followed by its flags; luavs help lists them", args[0])
	}
	return rest[0], append(words, rest[1:]...), nil
}

// read sets the flags of the command, after those that it inherits from the daemon's file, and returns its operands.
func (c command) read(words []string, daemonFlagsFile string) ([]string, error) {
	var inherited []string
	var fileErr error
	if c.likeDaemon {
		inherited, fileErr = daemonFlagsFor(c, daemonFlagsFile)
	}
	operands, err := c.parse(slices.Concat(inherited, words))
	if err != nil {
		return nil, err
	}
	if fileErr != nil { // It comes second, so that it does not hide the help.
		return nil, fileErr
	}
	if err := c.checkOperands(operands); err != nil {
		return nil, err
	}
	if c.runsProgram {
		return operands, c.checkProgram(words, operands[1:])
	}
	if len(operands) > 1 { // A single one is the policy directory, even while it is empty.
		return operands, checkAllowExec(words)
	}
	return operands, nil
}

// checkProgram requires "--" before a program, because the command would otherwise take its flags.
func (c command) checkProgram(words, program []string) error {
	separator := len(words) - len(program) - 1
	if words[separator] != "--" {
		return usagef("%s: write -- before %q; usage: %s", c.name, program[0], c.usage())
	}
	return nil
}

// The library prints a long flag with one dash, and has no typed errors to read instead.
var (
	oneDash     = regexp.MustCompile(`(for flag|not defined:) -([a-z][a-z-])`)
	unknownFlag = regexp.MustCompile(`^flag provided but not defined: -(.*)`)
)

// parse sets the flags of the command, and returns the other words. Its error is [errHelp] or a usage error.
func (c command) parse(words []string) ([]string, error) {
	operands, err := parseFlags(c.shielded(words), &cli.Command{Flags: c.flags})
	for i, operand := range operands {
		operands[i] = strings.TrimPrefix(operand, shield)
	}
	if err == nil || errors.Is(err, errHelp) {
		return operands, err
	}
	problem := oneDash.ReplaceAllString(err.Error(), "$1 --$2")
	suggestion := ""
	if match := unknownFlag.FindStringSubmatch(err.Error()); match != nil {
		suggestion = didYouMean("--"+match[1], c.longFlags())
	}
	return nil, usagef("%s: %s; luavs %[1]s -h shows the flags%[3]s", c.name, problem, suggestion)
}

// shield is a character that no argument of a program can contain.
const shield = "\x00"

// shielded returns the words with a [shield] before each operand that begins with white space. The library trims a word
// before it looks for a dash, and so would take an indented Lua comment for a flag.
func (c command) shielded(words []string) (all []string) {
	isValue := false
	for _, word := range words {
		isIndented := strings.IndexFunc(word, unicode.IsSpace) == 0
		if isIndented && !isValue {
			word = shield + word
		}
		all = append(all, word)
		isValue = !isValue && c.takesNextWord(word)
	}
	return all
}

// takesNextWord reports whether a word is a flag whose value follows it.
func (c command) takesNextWord(word string) bool {
	flag, isFlag := c.flagOf(word).(cli.DocGenerationFlag)
	return isFlag && flag.TakesValue() && strings.HasPrefix(word, "-") && !strings.Contains(word, "=")
}

// parseFlags lets the library set the flags of parser, and returns the other words. The library prints nothing.
func parseFlags(words []string, parser *cli.Command) ([]string, error) {
	wantsHelp := false
	help := switchFlag{funcFlag("help", "", func(string) error {
		wantsHelp = true
		return nil
	})}
	help.Aliases = []string{"h"}
	parser.Flags = append(slices.Clip(parser.Flags), help)
	parser.HideHelp = true
	parser.Action = func(context.Context, *cli.Command) error { return nil }
	parser.OnUsageError = func(_ context.Context, _ *cli.Command, err error, _ bool) error { return err }

	err := parser.Run(context.Background(), append([]string{"luavs"}, words...))
	if wantsHelp {
		err = errHelp
	}
	return parser.Args().Slice(), err
}

// flagOf returns the flag that a word such as --listen=PATH sets, or nil if the command has none.
func (c command) flagOf(word string) cli.Flag {
	for _, flag := range c.flags {
		if slices.Contains(flag.Names(), flagName(word)) {
			return flag
		}
	}
	return nil
}

// longFlags omits the flags of one letter, each of which is similar to any other letter.
func (c command) longFlags() (all []string) {
	for _, flag := range c.flags {
		if name := flag.Names()[0]; len(name) > 1 {
			all = append(all, "--"+name)
		}
	}
	return all
}

// flagName returns the name in a word such as --listen=PATH, which may have one dash or two.
func flagName(word string) string {
	name, _, _ := strings.Cut(word, "=")
	return strings.TrimPrefix(strings.TrimPrefix(name, "-"), "-")
}
