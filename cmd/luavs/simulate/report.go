package simulate

import (
	"fmt"
	"html"
	"slices"
	"strings"
	"unicode"
)

// Report returns why a test failed, and the last lines of what happened, or all.
func (r Result) Report(whole bool) string {
	var lines []string
	if r.Err != nil {
		lines = strings.Split(r.Err.Error(), "\n")
	}
	const usual = 30
	if left := len(r.Timeline) - usual; left > 0 && !whole {
		lines, r.Timeline = append(lines, fmt.Sprintf("what happened (-v shows %d earlier lines):", left)), r.Timeline[left:]
	} else if len(r.Timeline) > 0 {
		lines = append(lines, "what happened:")
	}
	return "    " + strings.Join(append(lines, r.Timeline...), "\n    ") + "\n"
}

// JUnit returns results in the XML format that CI systems show.
func JUnit(results []Result) []byte {
	var cases strings.Builder
	failures := 0
	for _, r := range results {
		fmt.Fprintf(&cases, `<testcase classname="%s" name="%s" time="%.3f">`, xmlText(r.File), xmlText(r.Name), r.Took.Seconds())
		if r.Err != nil {
			failures++
			first, _, _ := strings.Cut(r.Err.Error(), "\n")
			fmt.Fprintf(&cases, `<failure message="%s">%s</failure>`, xmlText(first), xmlText(r.Report(false)))
		}
		if notes := slices.Concat(r.Gaps, r.Remarks); len(notes) > 0 {
			fmt.Fprintf(&cases, "<system-out>%s</system-out>", xmlText(strings.Join(notes, "\n")))
		}
		cases.WriteString("</testcase>\n")
	}
	return fmt.Appendf(nil, `<?xml version="1.0" encoding="UTF-8"?>
<testsuites><testsuite name="luavs" tests="%d" failures="%d">
%s</testsuite></testsuites>
`, len(results), failures, &cases)
}

func xmlText(text string) string {
	return html.EscapeString(strings.Map(func(r rune) rune {
		if r != '\n' && !unicode.IsPrint(r) {
			return '.'
		}
		return r
	}, text))
}
