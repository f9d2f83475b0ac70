package terminal

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// completionTimeout is how long Tab may hold up typing.
const completionTimeout = 2 * time.Second

// lastPath matches names with single dots or colons between them, at the end of a text. The second group has the last name.
var lastPath = regexp.MustCompile(`((?:\w+[.:])*(\w*))$`)

// afterResult matches a text that ends in a field of a call or an index. Only running the code would show its names.
var afterResult = regexp.MustCompile(`[])"'}][.:]$`)

// onKey completes the name before the cursor at Tab, as far as all candidates agree. If that adds nothing, it lists them.
func (s *session) onKey(line string, cursor int, key rune) (newLine string, newCursor int, handled bool) {
	if key != '\t' {
		return "", 0, false
	}
	before, after := line[:cursor], line[cursor:]
	if strings.TrimSpace(before) == "" { // indentation, as in pasted code
		return before + " " + after, cursor + 1, true
	}
	match := lastPath.FindStringSubmatch(before)
	path, typed := match[1], match[2]
	if afterResult.MatchString(strings.TrimSuffix(before, path)) {
		return line, cursor, true
	}
	ctx, cancel := context.WithTimeout(context.Background(), completionTimeout)
	defer cancel()
	names, err := s.Complete(ctx, path)
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("the daemon did not respond within %v", completionTimeout)
	}
	if err != nil {
		fmt.Fprintln(s.editor, "error:", Line(err.Error()))
	}
	added := strings.TrimPrefix(commonPrefix(names), typed)
	if added == "" && len(names) > 1 {
		fmt.Fprintln(s.editor, Line(strings.Join(names, "  ")))
	}
	return before + added + after, cursor + len(added), true
}

func commonPrefix(names []string) string {
	if len(names) == 0 {
		return ""
	}
	prefix := names[0]
	for _, name := range names {
		for !strings.HasPrefix(name, prefix) {
			prefix = prefix[:len(prefix)-1]
		}
	}
	return prefix
}
