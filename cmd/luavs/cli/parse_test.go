package cli

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v3"
)

// readLine returns the command of a line, with the flags that the line sets and its operands. It runs nothing.
func readLine(args ...string) (string, error) {
	name, words, err := cutCommand(args)
	if err != nil {
		return "", err
	}
	c, err := findCommand(name)
	if err != nil {
		return "", err
	}
	operands, err := c.read(words, "")
	if errors.Is(err, errHelp) {
		return "help " + name, nil
	}
	found := []string{name}
	for _, flag := range c.flags {
		if text, isText := flag.Get().(string); isText && flag.IsSet() {
			found = append(found, "--"+flag.Names()[0]+"="+text)
		} else if flag.IsSet() {
			found = append(found, "--"+flag.Names()[0])
		}
	}
	return strings.Join(append(found, operands...), " "), err
}

func TestFormsOfACommandLine(t *testing.T) {
	for line, want := range map[string]string{
		"drain web1 -listen s --wait":       "drain --listen=s --wait web1",
		"--listen s drain web1":             "drain --listen=s web1",
		"--listen=s drain --listen t web1":  "drain --listen=t web1",
		"drain --why -h web1":               "drain --why=-h web1",
		"drain --why -- web1":               "drain --why=-- web1",
		"drain web1 -h":                     "help drain",
		"-h drain":                          "help drain",
		"drain help":                        "drain help",
		"exec - --dataplane memory":         "exec --dataplane -",
		"report web1 fail -5 --listen s":    "report --listen=s web1 fail -5",
		"report web1 fail -- -x --listen s": "report web1 fail -x --listen s",
		"run --allow-exec site.lua --":      "run --allow-exec site.lua",
		"roll www --batch 2 -- ssh -h -- x": "roll --batch www ssh -h -- x",
		"-version":                          "version",
	} {
		got, err := readLine(strings.Fields(line)...)
		if err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %s", line, got, err, want)
		}
	}
}

func TestAWordThatBeginsWithWhiteSpaceIsNoFlag(t *testing.T) {
	for line, want := range map[string]string{
		"eval,\n  -- the answer\n  return 42":  "eval \n  -- the answer\n  return 42",
		"eval,--json,\t--[[ a ]] 1,--listen,s": "eval --listen=s --json \t--[[ a ]] 1",
		"eval,--policy=a, --json":              "eval --policy=a  --json",
		"eval,\n--\n":                          "eval \n--\n",
		"report,web1,fail, -h is unknown":      "report web1 fail  -h is unknown",
		"drain,web1,--why, -- see ticket":      "drain --why= -- see ticket web1",
		"drain,--why,--why, -h":                "drain --why=--why  -h",
		"roll,www,--,sh,-c, -x":                "roll www sh -c  -x",
	} {
		got, err := readLine(strings.Split(line, ",")...)
		if err != nil || got != want {
			t.Errorf("%q: got %q, %v; want %q", line, got, err, want)
		}
	}
}

func TestEmptyFlagsAreRefusedUnlessTheyWidenNothing(t *testing.T) {
	harmless := []string{
		"why", "exec e", "add name", "report weight", "test junit", "run state", "run metrics", "run api-certificate",
		"run api-key", "run status-group", "run report-group", "run proxy-listen",
	}
	for _, g := range groups() {
		for _, c := range g.commands {
			for _, flag := range c.flags {
				name := flag.Names()[0]
				forms := [][]string{{"--" + name + "="}}
				if flag.(cli.DocGenerationFlag).TakesValue() {
					forms = append(forms, []string{"--" + name, ""})
				}
				wantsRefusal := !slices.Contains(harmless, name) && !slices.Contains(harmless, c.name+" "+name)
				for _, words := range forms {
					if _, err := c.parse(words); (err != nil) != wantsRefusal {
						t.Errorf("%s %q: got %v, want a refusal: %v", c.name, words, err, wantsRefusal)
					}
				}
			}
		}
	}
}

func TestEmptyArgumentsAreRefusedUnlessTheyAreText(t *testing.T) {
	for line, wantsRefusal := range map[string]bool{
		"status,":                 true,
		"fit, ":                   true,
		"resume,,--tag,rack=a":    true,
		"drain,web1,":             true,
		"drain,web1,--service, ":  true,
		"--listen,,drain,web1":    true,
		"roll,,--,true":           true,
		"report,,fail":            true,
		"report,web1,fail,":       false,
		"roll,www,--,deploy,,now": false,
	} {
		_, err := readLine(strings.Split(line, ",")...)

		isRefused := err != nil && strings.Contains(err.Error(), "is empty")
		if isRefused != wantsRefusal || !isRefused && err != nil {
			t.Errorf("%s: got %v, want a refusal: %v", line, err, wantsRefusal)
		}
	}
}

func TestUsageErrors(t *testing.T) {
	for line, want := range map[string]string{
		"staus":                        "Did you mean status?",
		"validate site.lua":            "Did you mean check?",
		"disable web1":                 "Did you mean drain?",
		"failover":                     "Did you mean yield?",
		"help drian":                   "Did you mean drain?",
		"drain web1 --dedline 5m":      "Did you mean --deadline?",
		"-t":                           "luavs help lists them\n",
		"drain web1 --dry-run":         "shows the flags\n",
		"events -n 5":                  "shows the flags\n",
		"remove web1 web2":             `unexpected argument "web2"`,
		"drain web1 --why":             "flag needs an argument: --why",
		"check --allow-exec= site.lua": "for flag --allow-exec: it is empty",
		"events --since 0s":            "for flag --since: want a time",
		"weight web1 -5":               "expected an integer of 0 or more",
		"weight web1 heavy":            "expected an integer of 0 or more",
		"roll www ssh --dry-run":       `write -- before "ssh"; usage: luavs roll SERVICE -- COMMAND...`,
		"roll -- ssh web1":             `write -- before "web1"`,
		"roll www --":                  "expected 2 arguments",
		"roll www --batch 0 -- true":   "at least 1",
		"completion csh":               `"csh" is not bash, zsh or fish`,
	} {
		var out, failed strings.Builder
		code := Main(strings.Fields(line), Env{Out: &out, Err: &failed})
		if code != ExitUsage || out.Len() > 0 || !strings.Contains(failed.String(), want) {
			t.Errorf("%s: exit code %d, printed %q and %q; want %q", line, code, &out, &failed, want)
		}
	}
}
