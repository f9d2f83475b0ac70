package cli

import (
	"flag"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
)

var update = flag.Bool("update", false, "rewrite docs/reference/commands.md and the golden files")

// commonFlags has the groups of flags that so many commands take that the page describes them before the commands.
var commonFlags = []struct {
	command string // one that has these flags
	names   []string
}{
	{"reload", []string{"--listen"}},
	{"yield", []string{"--why"}},
	{"run", []string{
		"--allow-exec[=DIR]", "--exec-user", "--allow-files", "--allow-env", "--allow-socket", "--allow-address", "--allow-routes",
	}},
}

// flagHomes maps the help of a flag to the first command that has it, or to "" for a common flag. The page describes
// the flag only there.
type flagHomes map[string]string

func reference() string {
	var page strings.Builder
	homes := flagHomes{}
	homes.writeCommonFlags(&page)
	for _, g := range groups() {
		fmt.Fprintf(&page, "\n## %s\n", g.title)
		for _, c := range g.commands {
			syntax := strings.TrimSpace(c.name + " " + c.operands.syntax)
			fmt.Fprintf(&page, "\n### luavs %s\n\n`luavs %s`\n\n%s:\n\n    %s\n", c.name, syntax, c.summary, c.example)
			if c.likeDaemon {
				page.WriteString("\nMatching flags in `/etc/default/luavs` apply first.\n")
			}
			homes.writeFlags(&page, c)
		}
	}
	return page.String()
}

// writeCommonFlags describes each group of common flags, and names the commands that take it.
func (homes flagHomes) writeCommonFlags(page *strings.Builder) {
	var commands []command
	for _, g := range groups() {
		commands = append(commands, g.commands...)
	}
	for _, common := range commonFlags {
		var items, takers []string
		for _, f := range commands[slices.IndexFunc(commands, func(c command) bool { return c.name == common.command })].flags {
			if help := f.String(); slices.Contains(common.names, nameInHelp(help)) {
				homes[help] = ""
				items = append(items, help)
			}
		}
		for _, c := range commands {
			for _, f := range c.flags {
				if f.String() == items[0] {
					takers = append(takers, "`"+c.name+"`")
				}
			}
		}
		fmt.Fprintf(page, "\nFor %s:\n\n", strings.Join(takers, ", "))
		for _, help := range items {
			page.WriteString(flagItem(help))
		}
	}
}

// writeFlags lists the flags that are new with c, and links to those that it shares with earlier commands.
func (homes flagHomes) writeFlags(page *strings.Builder, c command) {
	var items []string
	shared := map[string][]string{}
	for _, f := range c.flags {
		help := f.String()
		home, isShared := homes[help]
		if !isShared {
			homes[help] = c.name
			items = append(items, flagItem(help))
		} else if home != "" {
			shared[home] = append(shared[home], "`"+nameInHelp(help)+"`")
		}
	}
	for _, home := range slices.Sorted(maps.Keys(shared)) {
		items = append(items, fmt.Sprintf("- %s: as for [%s](#luavs-%[2]s)\n", strings.Join(shared[home], ", "), home))
	}
	if len(items) > 0 {
		page.WriteString("\n" + strings.Join(items, ""))
	}
}

func nameInHelp(help string) string { return strings.Fields(help)[0] }

func flagItem(help string) string {
	syntax, usage, _ := strings.Cut(help, "\t")
	return fmt.Sprintf("- `%s`: %s\n", syntax, usage)
}

func TestReferenceIsCurrent(t *testing.T) {
	doctest.Generated(t, "reference/commands.md", "commands", reference(), *update)
}

func TestEveryExampleParses(t *testing.T) {
	shellWord := regexp.MustCompile(`'[^']*'|"[^"]*"|\S+`)
	for _, g := range groups() {
		for _, c := range g.commands {
			example, _, _ := strings.Cut(c.example, " > ")
			args, isOwn := strings.CutPrefix(example, "luavs "+c.name)
			_, err := c.read(shellWord.FindAllString(args, -1), "")
			if err != nil || !isOwn {
				t.Errorf("example of %s: %q: %v", c.name, c.example, err)
			}
		}
	}
}
