package emit

import "strings"

const (
	lineWidth  = 100 // only a long string makes a line exceed it
	indentUnit = "  "
	maxNesting = 8 // deeper tables stay on one line
)

// wrapCode returns the lines of code at a depth. If it is too long, each entry of its last table gets a line.
func wrapCode(code string, depth int) []string {
	indent := strings.Repeat(indentUnit, depth)
	if len(indent)+len(code) <= lineWidth || depth > maxNesting {
		return []string{indent + code}
	}
	head, entries, tail := splitTable(code)
	if len(entries) == 0 {
		return []string{indent + code}
	}
	lines := []string{indent + head}
	for _, entry := range entries {
		lines = append(lines, wrapCode(entry+",", depth+1)...)
	}
	return append(lines, indent+tail)
}

// splitTable cuts code at its last outermost table. Head ends with its opening brace, and tail begins with the
// closing one. Strings must be in the form of [Quote].
func splitTable(code string) (head string, entries []string, tail string) {
	var open []byte // the brackets around the position
	var found []string
	tableDepth, opened, entryStart := -1, 0, 0
	for i := 0; i < len(code); i++ {
		isInTable := tableDepth >= 0 && len(open) == tableDepth+1
		c := code[i]
		isCloser := c == '}' || c == ')'
		switch {
		case c == '"':
			i = endOfString(code, i)
		case c == '{' && tableDepth < 0:
			tableDepth, opened, entryStart, found = len(open), i, i+1, nil
			open = append(open, c)
		case c == '{' || c == '(':
			open = append(open, c)
		case c == ',' && isInTable:
			found, entryStart = appendEntry(found, code[entryStart:i]), i+1
		case c == '}' && isInTable:
			open, tableDepth = open[:len(open)-1], -1
			found = appendEntry(found, code[entryStart:i])
			if len(found) > 0 {
				head, entries, tail = code[:opened+1], found, code[i:]
			}
		case isCloser && len(open) > 0:
			open = open[:len(open)-1]
		}
	}
	return head, entries, tail
}

func appendEntry(entries []string, text string) []string {
	if entry := strings.TrimSpace(text); entry != "" {
		return append(entries, entry)
	}
	return entries
}

// endOfString returns the index of the quote that closes the one at start.
func endOfString(code string, start int) int {
	for i := start + 1; i < len(code); i++ {
		switch code[i] {
		case '\\':
			i++
		case '"':
			return i
		}
	}
	return len(code)
}

// wrapComment returns the lines of a comment at a depth.
func wrapComment(text string, depth int) (lines []string) {
	prefix := strings.Repeat(indentUnit, depth) + "-- "
	room := max(lineWidth-len(prefix), lineWidth/2)
	for len(text) > room {
		end := strings.LastIndexByte(text[:room+1], ' ')
		if end <= 0 {
			break
		}
		lines = append(lines, prefix+strings.TrimRight(text[:end], " "))
		text = strings.TrimLeft(text[end:], " ")
	}
	return append(lines, prefix+text)
}
