package keepalived

import (
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"luavs/luaapi/importer/emit"
)

// commandWords splits a line as keepalived splits those with a program or a regex: quotes of both kinds and
// backslashes count. Escapes such as \n stand for their character. A quote that is not closed makes the line
// void.
func commandWords(line string) (all []string) {
	var word []byte
	open, quote := false, byte(0)
	for i := 0; i < len(line); i++ {
		c := line[i]
		isQuote := c == '"' || c == '\''
		isSpace := c == ' ' || c == '\t'
		switch {
		case c == '\\' && i+1 < len(line):
			meant, length := unescaped(line[i+1:])
			i += length
			word, open = append(word, meant), true
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && isQuote:
			quote, open = c, true
		case quote == 0 && isSpace:
			if open {
				all = append(all, string(word))
			}
			word, open = nil, false
		default:
			word, open = append(word, c), true
		}
	}
	if quote != 0 {
		return nil
	}
	if open {
		all = append(all, string(word))
	}
	return all
}

var (
	hexEscape   = regexp.MustCompile(`^x[[:xdigit:]]+`)
	octalEscape = regexp.MustCompile(`^[0-7]{1,3}`)
)

// unescaped returns the byte that a backslash before a text stands for, and how much of the text belongs to it.
func unescaped(text string) (meant byte, length int) {
	const controlBits = 0x1f
	if escape := hexEscape.FindString(text); escape != "" {
		n, _ := strconv.ParseUint(escape[1:], 16, 64) // the expression allows only digits
		return byte(n), len(escape)
	}
	if escape := octalEscape.FindString(text); escape != "" {
		n, _ := strconv.ParseUint(escape, 8, 64)
		return byte(n), len(escape)
	}
	if text[0] == 'c' && len(text) > 1 {
		return text[1] & controlBits, 2
	}
	if i := strings.IndexByte("abEfnrtv", text[0]); i >= 0 {
		return "\a\b\x1b\f\n\r\t\v"[i], 1
	}
	return text[0], 1
}

const (
	noCommand    = "it names no program, or a quote is not closed"
	wordsIgnored = "keepalived runs it without its arguments, because the whole command is not in quotes"
)

// commandOf returns the program of a line with its arguments, which keepalived wants in quotes, and the words
// behind them.
func commandOf(e *entry) (command, behind []string) {
	given := commandWords(e.text)
	if len(given) < 2 {
		return nil, nil
	}
	command = commandWords(given[1])
	switch {
	case len(command) == 0 || command[0] == "":
		return nil, nil
	case strings.HasPrefix(command[0], "<"): // such as </dev/tcp/127.0.0.1/80; the only line that a shell interprets
		command = []string{"/bin/sh", "-c", given[1]}
	case isShellLine(command): // its first word is no path
	case strings.Contains(command[0], "/") && !filepath.IsAbs(command[0]): // a daemon works in /
		command[0] = filepath.Join("/", command[0])
	}
	return command, given[2:]
}

// remarkOn returns a note about a command that does not do what it did, or what it seems to do.
func remarkOn(command []string) result {
	has := func(words ...string) bool {
		return slices.ContainsFunc(command, func(word string) bool { return slices.Contains(words, word) })
	}
	switch {
	case strings.Contains(strings.Join(command, " "), "ipvsadm"):
		return impossible("LuaVS reverts changes that ipvsadm makes to the policy's virtual servers; declare them in the policy, or keep the script if it changes none of them")
	case has("keepalived", "keepalived.service"):
		return impossible("keepalived will no longer be running; refer to luavs instead, or use luavs yield")
	case has("|", "||", "&&", ";", ">", ">>", "&>", "2>&1", ">/dev/null"):
		return result{note: "as with keepalived, no shell interprets this line, so pipes and redirections are passed as arguments", level: emit.Changed}
	}
	return result{}
}

// isScript reads a word of a virtual or real server that names a script.
func (c *converter) isScript(e *entry) result {
	made := c.script(e)
	if made.code != "" {
		made.code = e.name() + " " + made.code
	}
	return made
}

// isMiscPath reads the program of a MISC_CHECK, whose user has a line of its own.
func (c *converter) isMiscPath(e *entry, user string) result {
	command, behind := commandOf(e)
	if len(command) == 0 {
		return leftOut(noCommand)
	}
	c.allow(command)
	made := result{code: e.name() + " " + commandCode(command, "")}
	if len(behind) > 0 {
		made.note = wordsIgnored
	}
	return c.vetted(made, command, user)
}

// isUser reads the user of a MISC_CHECK.
func (c *converter) isUser(e *entry) result {
	if name := e.value(1); name != "" {
		c.p.Needs.User(name)
	}
	return isText(e)
}

// commandCode returns a command as text if that is clear, and otherwise as a list of words. The user may be empty.
func commandCode(command []string, user string) string {
	plain := !slices.ContainsFunc(command, func(word string) bool { return word == "" || strings.ContainsAny(word, " \t\r\n\v\f\"'\\") })
	if plain && user == "" {
		return emit.Quote(strings.Join(command, " "))
	}
	list := emit.Texts(command...)
	list.Text("user", user)
	return list.String()
}
