package compat

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A script uses each command and flag of the last release, so that TestScripts shows that it works. The help still
// states the same defaults.
func TestFlags(t *testing.T) {
	path := interfaceFile("flags.txt")
	if *recording {
		writeLines(t, path, flagsInHelp(t))
	}
	used := usedInScripts(t)
	helps := map[string]map[string]string{} // by command and flag
	for _, line := range readLines(t, path) {
		usage, value, hasDefault := strings.Cut(line, " default ")
		command, flag, _ := strings.Cut(usage, " ")
		if !used[usage] {
			t.Errorf("no script runs luavs %s; add it to %s", usage, interfaceFile(scriptFiles))
		}
		if !hasDefault {
			continue
		}
		if helps[command] == nil {
			helps[command] = flagHelp(run(t, command, "-h"))
		}
		if !strings.Contains(helps[command][flag], strings.Trim(value, `"`)) {
			t.Errorf("the help of luavs %s no longer has the default %s", usage, value)
		}
	}
}

var successfulCommand = regexp.MustCompile(`(?m)^(?:exec|exits 0) luavs (\S+)(.*)`)

// usedInScripts returns the commands that scripts run with success, alone and with each argument: "drain", "drain --why".
func usedInScripts(t *testing.T) map[string]bool {
	used := map[string]bool{}
	for _, path := range recordedFiles(t, scriptFiles) {
		for _, match := range successfulCommand.FindAllStringSubmatch(read(t, path), -1) {
			command, args := match[1], match[2]
			used[command] = true
			for arg := range strings.FieldsSeq(args) {
				name, _, _ := strings.Cut(arg, "=")
				used[command+" "+name] = true
			}
		}
	}
	return used
}

// These assume little about the layout of the help: a command or a flag begins a slightly indented line.
var (
	helpCommand = regexp.MustCompile(`(?m)^ {1,4}(?:luavs )?([a-z]+)`)
	helpFlag    = regexp.MustCompile(`^ {1,4}--?([a-z][a-z0-9-]*)`)
	helpDefault = regexp.MustCompile(`\(default:?\s+([^\s);]+)[);]`)
)

// flagsInHelp returns a line for each command and for each of its flags.
func flagsInHelp(t *testing.T) (all []string) {
	for _, match := range helpCommand.FindAllStringSubmatch(run(t, "help"), -1) {
		command := match[1]
		help, err := exec.Command(luavs, "help", command).Output()
		if err != nil {
			continue // the line begins with another word
		}
		all = append(all, command)
		for flag, text := range flagHelp(string(help)) {
			line := command + " " + flag
			if value := helpDefault.FindStringSubmatch(text); value != nil {
				line += " default " + value[1]
			}
			all = append(all, line)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// flagHelp returns what the help of a command says about each of its own flags, such as --listen.
func flagHelp(help string) map[string]string {
	texts := map[string]string{}
	flag := ""
	for line := range strings.Lines(help) {
		if match := helpFlag.FindStringSubmatch(line); match != nil {
			flag = "--" + match[1]
		}
		if flag != "" && flag != "--help" {
			texts[flag] += line
		}
	}
	return texts
}
