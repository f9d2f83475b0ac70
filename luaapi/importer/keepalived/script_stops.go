package keepalived

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"luavs/internal/files/regularfile"
)

// Many pairs fail over by a script that stops keepalived. Once LuaVS holds the VIPs, such a script succeeds or fails
// without moving them. Reading a script can only raise a suspicion, so the import asks and changes nothing.

const maxScriptSize = 1 << 20

var (
	isInterpreter = regexp.MustCompile(`^((ba|da|k|z)?sh|python[\d.]*|perl|ruby|env|sudo)$`).MatchString

	scriptComment = regexp.MustCompile(`(^|\s)#.*`)
	commandEnd    = regexp.MustCompile(`;|&&|\|\|`)
	isMessage     = regexp.MustCompile(`^\s*((then|else|do)\s+)?(\S*/)?(echo|printf|print|logger|mail)\b`).MatchString

	// namesKeepalived matches the service, the process or its PID file, but not its directory or its log.
	namesKeepalived = regexp.MustCompile(`(^|[^\w.-])keepalived(\.service|\.pid)?($|[^\w./-])`).MatchString
	stopsSomething  = regexp.MustCompile(`(^|[^\w.-])(stop|restart|kill|killall|pkill|--now)($|[^\w.-])`).MatchString
	onlyProbes      = regexp.MustCompile(`\s(-0|-s\s*0)\b`).MatchString
	variableSet     = regexp.MustCompile(`(\w+)=`)
)

// whereKeepalivedIsStopped returns the place at which a command seems to stop keepalived, or "".
func (c *converter) whereKeepalivedIsStopped(command []string) string {
	if lineThatStopsKeepalived(strings.Join(command, " ")) > 0 {
		return "this command"
	}
	for _, path := range scriptsOf(command) {
		text, err := regularfile.Read(filepath.Join(c.root, filepath.Clean(path)), maxScriptSize)
		if isText := err == nil && !bytes.Contains(text, []byte{0}); !isText {
			continue // the advice for unread scripts covers it
		}
		if line := lineThatStopsKeepalived(string(text)); line > 0 {
			return fmt.Sprintf("line %d of %s", line, path)
		}
	}
	return ""
}

// scriptsOf returns the files that may have the code of a command: its program, or the script of its interpreter.
func scriptsOf(command []string) (paths []string) {
	for _, word := range command {
		switch {
		case isInterpreter(filepath.Base(word)), strings.HasPrefix(word, "-"):
		case filepath.IsAbs(word):
			return []string{word}
		default:
			for _, dir := range programDirs {
				paths = append(paths, filepath.Join(dir, filepath.Base(word)))
			}
			return paths
		}
	}
	return nil
}

// lineThatStopsKeepalived returns the number of the first line that stops keepalived, directly or through a variable
// that names it, or 0.
func lineThatStopsKeepalived(script string) int {
	var variables []string
	for i, line := range strings.Split(script, "\n") {
		for _, command := range commandEnd.Split(scriptComment.ReplaceAllString(line, ""), -1) {
			isAboutIt := namesKeepalived(command) || slices.ContainsFunc(variables, func(name string) bool { return usesVariable(command, name) })
			if !isAboutIt || isMessage(command) {
				continue
			}
			if stopsSomething(command) && !onlyProbes(command) {
				return i + 1
			}
			if set := variableSet.FindStringSubmatch(command); set != nil && !slices.Contains(variables, set[1]) {
				variables = append(variables, set[1])
			}
		}
	}
	return 0
}

func usesVariable(command, name string) bool {
	return strings.Contains(command, "$"+name) || strings.Contains(command, "${"+name)
}

// yieldAdvice says what replaces stopping keepalived.
func (c *converter) yieldAdvice() string {
	name := "NAME"
	if instances := c.blocks["vrrp_instance"]; len(instances) == 1 {
		name = instances[0].value(1)
	}
	return fmt.Sprintf("run luavs yield %s there instead and luavs resume %[1]s after the repair, or let a check in track fail", name)
}
