package ipvsadm

import (
	"errors"
	"os"
	"path"
	"slices"
	"strings"
)

// maxValue bounds the value of a variable, in bytes, which could otherwise double in each line.
const maxValue = 256

// A script is what is known of the shell script around the rules.
type script struct {
	variables map[string]string
	branches  bool // not every line runs, as in a script with start and stop
}

// arguments returns the arguments that a line gives to ipvsadm. isRule is false for other lines.
func (s *script) arguments(line string) (words []string, isRule bool, err error) {
	text, err := s.expand(line)
	words = strings.Fields(text)
	if len(words) > 0 && words[0] == "sudo" {
		words = words[1:]
	}
	isProgram := func(word string) bool { return path.Base(word) == "ipvsadm" }
	switch {
	case len(words) > 0 && isProgram(words[0]):
		words = words[1:]
	case len(words) > 0 && words[0][0] == '-':
	case slices.ContainsFunc(words, isProgram) && slices.ContainsFunc(words, adds):
		return nil, true, errShell
	default:
		return nil, false, err
	}
	if end := slices.IndexFunc(words, func(word string) bool { return strings.ContainsAny(word, "<>|&;") }); end >= 0 {
		if slices.ContainsFunc(words[end:], adds) {
			return nil, true, errShell
		}
		words = words[:end]
	}
	return words, true, err
}

var errShell = errors.New("only a shell can tell what this does; run the script, and import what ipvsadm -Sn prints")

// adds reports whether a word is a command of ipvsadm that adds something.
func adds(word string) bool {
	return strings.HasPrefix(strings.ToLower(word), "-a") || strings.HasPrefix(word, "--add-")
}

// expand returns a line with the values of its variables, and without quotes.
func (s *script) expand(line string) (text string, err error) {
	text = os.Expand(line, func(name string) string {
		value, known := s.variables[name]
		if !known {
			err = errShell
			if strings.EqualFold(name, "ipvsadm") { // such as $(which ipvsadm)
				value, err = "ipvsadm", nil
			}
		}
		return value
	})
	if strings.ContainsAny(text, "`(") {
		err = errShell
	}
	return strings.NewReplacer(`"`, "", "'", "", ";", " ; ").Replace(text), err
}

// follow takes in an assignment or a keyword of the shell. It reports whether the line is one.
func (s *script) follow(line string) bool {
	first := strings.Fields(line)[0]
	name, value, assigns := strings.Cut(strings.TrimPrefix(line, "export "), "=")
	switch {
	case assigns && !strings.ContainsAny(name, " \t-"):
		value, err := s.expand(value)
		s.variables[name] = strings.Trim(value, " ;")
		if err != nil || len(value) > maxValue {
			delete(s.variables, name)
		}
		return true
	case strings.Contains(first, ")"), slices.Contains(strings.Fields("if then elif else fi case esac ;; for while do done function { }"), first):
		s.branches = true
		return !strings.Contains(strings.ToLower(line), "ipvsadm")
	}
	return false
}
