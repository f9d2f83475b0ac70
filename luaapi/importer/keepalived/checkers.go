package keepalived

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"luavs/luaapi/importer/emit"
)

// connections are the words of checkers that connect.
func connections() map[string]rule {
	return with(timings(0), map[string]rule{
		"connect_ip": isText, "connect_port": isNumber(1, 65535), "bindto": isText, "bind_if": isText,
		"fwmark": isNumber(1, 1<<32-1), "bind_port": differs("checks use any free source port; review firewall rules that expect this one"),
	})
}

func (c *converter) checkerRules(block *entry) map[string]rule {
	switch block.words[0] {
	case "HTTP_GET", "SSL_GET":
		return with(connections(), map[string]rule{
			"nb_get_retry": isNumberFor("retry", 0, 999),
			"virtualhost":  isText, "http_protocol": isText, "enable_sni": isTruth, "sni_name": isSNIName, "tls_compliant": isFlag,
			"fast_recovery": passedOver("LuaVS checks each url separately"),
		})
	case "SMTP_CHECK":
		return with(connections(), map[string]rule{"helo_name": isText})
	case "DNS_CHECK":
		return with(connections(), map[string]rule{
			"name": isText,
			"type": func(e *entry) result { return result{code: "type = " + emit.Quote(strings.ToUpper(e.value(1)))} },
		})
	case "MISC_CHECK":
		return with(timings(0), map[string]rule{
			"misc_path":    func(e *entry) result { return c.isMiscPath(e, sectionOf(block).line("user").value(1)) },
			"misc_timeout": isTimeout, "misc_dynamic": isFlag, "user": c.isUser,
		})
	case "UDP_CHECK":
		return with(connections(), map[string]rule{
			"payload": isHex, "require_reply": isHex, "min_reply_length": isNumber(0, 65507), "max_reply_length": isNumber(1, 65507),
		})
	}
	return connections()
}

// isTimeout reads the time limit of a program, which is delay_loop without one.
func isTimeout(e *entry) result {
	if e.value(1) == "0" {
		return leftOut("0 means the value of delay_loop")
	}
	return isNumber(1, maxNumber)(e)
}

// isSNIName reads sni_name, which without a value only turns SNI on.
func isSNIName(e *entry) result {
	if e.value(1) == "" {
		return result{code: "enable_sni"}
	}
	return isText(e)
}

func isHex(e *entry) result {
	text := strings.Join(e.words[1:], " ")
	switch {
	case text == "" && e.words[0] == "require_reply":
		return result{code: e.name()}
	case strings.ContainsAny(text, "xX"):
		return impossible("LuaVS compares whole bytes, so X cannot stand for any digit")
	case text == "" || strings.Trim(text, "0123456789abcdefABCDEF \t") != "":
		return leftOut("keepalived expects hexadecimal digits")
	}
	return result{code: e.name() + " " + emit.Quote(text)}
}

// urlRules are the rules of a url block, whose regex gets its options from their own line.
func urlRules(entries []*entry) map[string]rule {
	options, noMatch, endOnly := "", false, false
	for _, e := range entries {
		if len(e.words) == 0 {
			continue
		}
		noMatch = noMatch || e.words[0] == "regex_no_match"
		if e.words[0] == "regex_options" {
			for _, word := range e.words[1:] {
				options += map[string]string{"caseless": "i", "multiline": "m", "dotall": "s"}[word]
				endOnly = endOnly || word == "dollar_endonly"
			}
		}
	}
	whole := differs("LuaVS searches the whole page, so a match elsewhere counts too")
	return map[string]rule{
		"path": isText, "virtualhost": isText,
		"status_code": statusRule(sectionOf(&entry{inner: entries}).all("status_code")),
		"digest": func(e *entry) result {
			if len(e.value(1)) != 32 || strings.Trim(e.value(1), "0123456789abcdefABCDEF") != "" {
				return leftOut("keepalived expects 32 hexadecimal digits")
			}
			return isText(e)
		},
		"regex": func(e *entry) result {
			given := commandWords(e.text)
			if len(given) != 2 {
				return changed("keepalived ignores it, because it expects one expression, in quotes if that has spaces")
			}
			text := given[1]
			if options != "" {
				text = "(?" + options + ")" + text
			}
			if !endOnly {
				text = emit.FromPerl(text)
			}
			if _, err := regexp.Compile(text); err != nil {
				return impossible("LuaVS cannot read this expression: %v", err)
			}
			if noMatch {
				return impossible("LuaVS cannot negate a match; use check.http with a function that fails if the text is present")
			}
			return result{code: "regex " + emit.Quote(text)}
		},
		"regex_no_match": func(*entry) result { return result{} }, "regex_options": isRegexOptions,
		"regex_stack": passedOver("LuaVS matches without a stack"), "regex_min_offset": whole, "regex_max_offset": whole,
	}
}

// statusRule gives the first status_code line of a url the codes of all of them, because keepalived adds them up.
func statusRule(lines []*entry) rule {
	var codes []string
	for _, e := range lines {
		codes = append(codes, e.words[1:]...)
	}
	return func(e *entry) result {
		if e != lines[0] {
			return result{}
		}
		return result{code: "status_code " + emit.Quote(strings.Join(codes, " "))}
	}
}

// foreignRegexOptions are the options of PCRE that change what matches, and that RE2 lacks.
var foreignRegexOptions = []string{"allow_empty_class", "alt_bsux", "extended", "firstline", "ucp"}

// isRegexOptions has no code, because the options are part of the regex.
func isRegexOptions(e *entry) result {
	for _, word := range e.words[1:] {
		if slices.Contains(foreignRegexOptions, word) {
			return impossible("LuaVS has no option %s: write the expression so that it does not need it", word)
		}
	}
	return result{}
}

// needs has the word without which keepalived ignores a checker or a url.
var needs = map[string]string{"MISC_CHECK": "misc_path", "HTTP_GET": "url", "SSL_GET": "url", "url": "path", "FILE_CHECK": "track_file"}

// checker writes a checker, or a block in one.
func (c *converter) checker(e *entry) {
	kind := e.words[0]
	if word := needs[kind]; word != "" && !sectionOf(e).has(word) && !e.isUndecided() {
		c.p.Note(e.at, emit.Changed, "%s: keepalived ignores it, because it has no %s", kind, word)
		return
	}
	switch kind {
	case "BFD_CHECK":
		c.p.Note(e.at, emit.Impossible, "BFD_CHECK: LuaVS does not support BFD; add TCP_CHECK, or leave this virtual server to keepalived")
		return
	case "FILE_CHECK":
		c.fileCheck(e)
		return
	case "MISC_CHECK":
		script := sectionOf(e).line("misc_path")
		if command, _ := commandOf(script); len(command) > 0 && isShellLine(command) {
			write(c.p, script, disabledShellLine)
			return
		}
	}
	rules := c.checkerRules(e)
	switch kind {
	case "url":
		rules = urlRules(e.inner)
		path := sectionOf(e).line("path")
		if len(path.words) > 1 {
			emit.NotePatroni(c.p, path.at, "path", path.words[1], 0)
		}
	case "host":
		rules = connections()
	}
	if len(e.inner) == 0 {
		c.p.Entry(kind+" {}", e.comment)
		return
	}
	c.p.Open(kind+" {", e.comment)
	c.writeInner(e, rules)
	if kind == "MISC_CHECK" {
		c.markOptional(e)
	}
	c.p.Close("")
}

// markOptional lets the director decide about a MISC_CHECK whose program this machine lacks.
func (c *converter) markOptional(checker *entry) {
	lines := sectionOf(checker)
	command, _ := commandOf(lines.line("misc_path"))
	if len(command) > 0 && c.mayLack(command, lines.line("user").value(1)) {
		c.p.Entry("optional = true", "as in keepalived, off while the program is missing")
	}
}

// fileCheck writes a FILE_CHECK with the path of the file that it names.
func (c *converter) fileCheck(e *entry) {
	own := settled(e.inner, convert(e.inner, map[string]rule{"track_file": isText, "weight": isText}))
	name := cmp.Or(own["track_file"], &entry{}).value(1)
	file := c.files[name]
	if file == nil {
		c.p.Note(e.at, emit.Changed, "FILE_CHECK: keepalived ignores it, because there is no track_file %s", name)
		return
	}
	settings := settled(file.inner, convert(file.inner, map[string]rule{"file": isText, "weight": isText}))
	if settings["file"] == nil {
		c.p.Note(file.at, emit.Changed, "%s: keepalived ignores it, because it names no file", file.text)
		return
	}
	c.noteInitFile(sectionOf(file), emit.Changed)
	weight := cmp.Or(own["weight"], settings["weight"])
	fields := fmt.Sprintf(`path = %s, want = "number"`, emit.Quote(settings["file"].value(1)))
	if weight != nil {
		if made := isNumber(0, maxNumber)(&entry{words: []string{"weight", strings.TrimPrefix(weight.value(1), "-")}}); made.code != "" {
			fields += ", weight = " + weight.value(1)
		}
		if weight.value(2) == "reverse" {
			fields += ", reverse = true"
		}
	} else {
		fields += ", weight = 1"
	}
	c.p.Entry("check = check.file { "+fields+" }", e.comment)
}
