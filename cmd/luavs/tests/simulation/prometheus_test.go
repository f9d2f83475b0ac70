package simulation

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"luavs/internal/metrics"
)

// This file evaluates the rules of alerts.yml on one scrape. It knows as much of PromQL as they use, and panics at
// anything else. The end-to-end tests run them in the real Prometheus.

// A series is one sample.
type series struct {
	name   string
	labels map[string]string
	value  float64
}

var alertingRules = sync.OnceValue(func() (expressions []string) {
	var file struct {
		Groups []struct{ Rules []struct{ Expr string } }
	}
	must(yaml.Unmarshal([]byte(readFile("docs/alerts.yml")), &file))
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			expressions = append(expressions, rule.Expr)
		}
	}
	return expressions
})

var (
	samplePattern = regexp.MustCompile(`^(\w+)(.*) (\S+)$`)
	labelPattern  = regexp.MustCompile(`(\w+)(=~|!~|!=|=)"([^"]*)"`)
	tokenPattern  = regexp.MustCompile(`on \([^)]*\)|\{[^}]*\}|[\w.]+|[<>=!]+|\S`)
)

// firing returns the alerts that Prometheus would fire for a director if nothing changed any more.
func (d *director) firing() (alerts []series) {
	families, err := d.admin.Metrics(d.ctx)
	must(err)
	isUsed := func(f metrics.Family) bool {
		return slices.ContainsFunc(alertingRules(), func(rule string) bool { return strings.Contains(rule, f.Name) })
	}
	var text strings.Builder
	must(metrics.Write(&text, those(families, isUsed)))

	scrape := parseScrape(text.String())
	for _, rule := range alertingRules() {
		q := query{scrape: scrape, tokens: tokenPattern.FindAllString(rule, -1)}
		alerts = append(alerts, q.union()...)
		if len(q.tokens) > 0 {
			panic(fmt.Sprintf("the simulator does not know the PromQL at %q", q.tokens))
		}
	}
	return alerts
}

func parseScrape(text string) (all []series) {
	for line := range strings.SplitSeq(text, "\n") {
		parts := samplePattern.FindStringSubmatch(line)
		if parts == nil {
			continue
		}
		s := series{name: parts[1], labels: map[string]string{}, value: parseNumber(parts[3])}
		for _, label := range labelPattern.FindAllStringSubmatch(parts[2], -1) {
			s.labels[label[1]] = label[3]
		}
		all = append(all, s)
	}
	return all
}

func parseNumber(text string) float64 {
	number, err := strconv.ParseFloat(text, 64)
	must(err)
	return number
}

// A query evaluates an expression while it reads it.
type query struct {
	scrape []series
	tokens []string
}

func (q *query) peek() string {
	if len(q.tokens) == 0 {
		return ""
	}
	return q.tokens[0]
}

func (q *query) next() string {
	token := q.tokens[0]
	q.tokens = q.tokens[1:]
	return token
}

func (q *query) union() []series {
	result := q.join()
	for q.peek() == "or" {
		q.next()
		result = append(result, q.join()...)
	}
	return result
}

func (q *query) join() []series {
	result := q.comparison()
	for q.peek() == "and" || q.peek() == "unless" {
		wantsMatch := q.next() == "and"
		var names []string
		if strings.HasPrefix(q.peek(), "on (") {
			names = submatches(`(\w+)[,)]`, q.next())
		}
		others := q.comparison()
		result = those(result, func(s series) bool {
			return wantsMatch == slices.ContainsFunc(others, func(other series) bool { return s.agrees(other, names) })
		})
	}
	return result
}

// agrees compares some labels, or all if names is nil.
func (s series) agrees(other series, names []string) bool {
	if names == nil {
		return maps.Equal(s.labels, other.labels)
	}
	return !slices.ContainsFunc(names, func(name string) bool { return s.labels[name] != other.labels[name] })
}

func (q *query) comparison() []series {
	result := q.operand()
	if q.peek() == "offset" {
		// While nothing changes, an earlier scrape is the same.
		q.tokens = q.tokens[2:]
	}
	order, isComparison := map[string]int{"<": -1, "==": 0, ">": 1}[q.peek()]
	if !isComparison {
		return result
	}
	q.next()
	limit := parseNumber(q.next())
	return those(result, func(s series) bool { return cmp.Compare(s.value, limit) == order })
}

func (q *query) operand() []series {
	name := q.next()
	if name == "(" {
		result := q.union()
		q.next()
		return result
	}
	if name == "changes" {
		// The rules only ask whether there are many changes, and there are none.
		q.tokens = q.tokens[slices.Index(q.tokens, ")")+1:]
		return nil
	}
	result := those(q.scrape, func(s series) bool { return s.name == name })
	if !strings.HasPrefix(q.peek(), "{") {
		return result
	}
	for _, matcher := range labelPattern.FindAllStringSubmatch(q.next(), -1) {
		label, operator, pattern := matcher[1], matcher[2], matcher[3]
		if !strings.HasSuffix(operator, "~") {
			pattern = regexp.QuoteMeta(pattern)
		}
		result = those(result, func(s series) bool {
			return regexp.MustCompile("^(?:"+pattern+")$").MatchString(s.labels[label]) != strings.HasPrefix(operator, "!")
		})
	}
	return result
}
