package ipvsadm

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

const (
	// unknown takes the place of each part of a value that only a shell could tell. No shell value has this byte.
	unknown = "\x00"

	// action is the value of the script's argument. It counts as "start" in a comparison, but is unknown in a rule.
	action = unknown + "action" + unknown

	// maxValueBytes limits the value of a variable, which could otherwise double in each line.
	maxValueBytes = 256
)

func isUnknown(value string) bool { return strings.Contains(value, unknown) }

// compared returns a value as a condition sees it.
func compared(value string) string { return strings.ReplaceAll(value, action, "start") }

// variables has the variables of a script.
type variables struct {
	values map[string]string

	// assigned has the name of each assignment in order, so that those of a branch can be forgotten after it.
	assigned []string

	// substitute returns the output of a command.
	substitute func(*syntax.CmdSubst) string
}

func (v *variables) set(name, value string) {
	if len(value) > maxValueBytes {
		value = unknown
	}
	v.values[name] = value
	v.assigned = append(v.assigned, name)
}

// setStatus sets $?, whose value is known only after a success.
func (v *variables) setStatus(last outcome) {
	v.values["?"] = unknown
	if last == succeeds {
		v.values["?"] = "0"
	}
}

func (v *variables) assign(a *syntax.Assign) {
	switch {
	case a.Naked:
	case a.Append || a.Array != nil || a.Index != nil:
		v.set(a.Name.Value, unknown)
	case a.Value == nil:
		v.set(a.Name.Value, "")
	default:
		v.set(a.Name.Value, v.expand(a.Value.Parts))
	}
}

// forgetSince forgets the values of all assignments but the first count.
func (v *variables) forgetSince(count int) {
	for _, name := range v.assigned[count:] {
		v.values[name] = unknown
	}
	v.assigned = v.assigned[:count]
}

var identifier = regexp.MustCompile(`[A-Za-z_]\w*`)

// forgetNamedIn forgets each variable whose name occurs in some code.
func (v *variables) forgetNamedIn(code string) {
	for _, name := range identifier.FindAllString(code, -1) {
		v.set(name, unknown)
	}
}

// forgetAll forgets all but the argument.
func (v *variables) forgetAll() {
	maps.DeleteFunc(v.values, func(name, _ string) bool { return name != "1" })
}

// expand returns the value of a word.
func (v *variables) expand(parts []syntax.WordPart) string {
	var value strings.Builder
	for _, part := range parts {
		switch part := part.(type) {
		case *syntax.Lit:
			value.WriteString(strings.ReplaceAll(part.Value, `\`, unknown))
		case *syntax.SglQuoted:
			value.WriteString(part.Value)
		case *syntax.DblQuoted:
			value.WriteString(v.expand(part.Parts))
		case *syntax.ParamExp:
			value.WriteString(v.parameter(part))
		case *syntax.CmdSubst:
			value.WriteString(v.substitute(part))
		default:
			value.WriteString(unknown)
		}
	}
	return value.String()
}

// parameter returns the value of $NAME, ${NAME}, or ${NAME:-DEFAULT} where the default is not needed.
func (v *variables) parameter(p *syntax.ParamExp) string {
	selectsPart := p.Index != nil || p.Slice != nil || p.Repl != nil
	if p.Param == nil || p.Excl || p.Length || selectsPart {
		return unknown
	}
	name := p.Param.Value
	if name == "@" || name == "*" {
		name = "1"
	}
	value, isSet := v.values[name]
	ignoresDefault := p.Exp != nil && p.Exp.Op == syntax.DefaultUnsetOrNull && value != ""
	lowersAction := p.Exp != nil && p.Exp.Op == syntax.LowerAll && value == action
	isModified := p.Exp != nil && !ignoresDefault && !lowersAction
	if !isSet || isModified {
		value = unknown
	}
	if isUnknown(value) && strings.EqualFold(name, program) {
		// This is the value after IPVSADM=$(which ipvsadm).
		return program
	}
	return value
}

// fields returns the arguments that words result in.
func (v *variables) fields(words []*syntax.Word) (all []string) {
	_, hasOwnSeparators := v.values["IFS"]
	for _, word := range words {
		value := v.expand(word.Parts)
		switch {
		case !slices.ContainsFunc(word.Parts, isSplit):
			all = append(all, value)
		case hasOwnSeparators:
			all = append(all, unknown)
		default:
			all = append(all, strings.Fields(value)...)
		}
	}
	return all
}

// isSplit reports whether the shell splits the value of an unquoted part into words.
func isSplit(part syntax.WordPart) bool {
	switch part.(type) {
	case *syntax.ParamExp, *syntax.CmdSubst:
		return true
	}
	return false
}
