package database

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

// A cell is a value that a query returned.
type cell struct {
	column string
	text   string
	null   bool
}

// A row has at least one cell.
type row []cell

// find returns the cell of a column, given by its name in any case or by its position from 1.
func (r row) find(column string) (cell, bool) {
	if i := slices.IndexFunc(r, func(c cell) bool { return c.isIn(column) }); i >= 0 {
		return r[i], true
	}
	if n, err := strconv.Atoi(column); err == nil && n >= 1 && n <= len(r) {
		return r[n-1], true
	}
	return cell{}, false
}

func (c cell) isIn(columns ...string) bool {
	return slices.ContainsFunc(columns, func(name string) bool { return strings.EqualFold(name, c.column) })
}

// isVariable reports whether the row has the name of a variable and then its value, as in SHOW STATUS.
func (r row) isVariable() bool {
	if len(r) < 2 {
		return false
	}
	inMySQL := r[0].isIn("Variable_name") && r[1].isIn("Value", "Variable_value")
	inPostgreSQL := r[0].isIn("name") && r[1].isIn("setting")
	return inMySQL || inPostgreSQL
}

// isThread reports whether the cell is the state of a thread in SHOW REPLICA STATUS.
func (c cell) isThread() bool {
	return c.isIn("Replica_IO_Running", "Replica_SQL_Running", "Slave_IO_Running", "Slave_SQL_Running")
}

// isLag reports whether the cell is the lag in SHOW REPLICA STATUS. It is NULL while the replica does not replicate.
func (c cell) isLag() bool { return c.isIn("Seconds_Behind_Source", "Seconds_Behind_Master") }

// show returns the value for a reason, with a name unless that is empty.
func (c cell) show(name string) string {
	shown := textfmt.Quote(c.text)
	if c.null {
		shown = "NULL"
	}
	if name == "" {
		return shown
	}
	return textfmt.Printable(name, maxShownName) + " is " + shown
}

// hasFilter matches a query that selects some rows. A list of all variables always has some that are off.
var hasFilter = regexp.MustCompile(`(?i)\b(like|where)\b`)

// A rowValidator evaluates the rows of a query as they arrive. With it, a query can test whether a server is the
// primary, or how far behind it is.
type rowValidator struct {
	set    *Settings
	rows   int    // so far
	passed string // describes the first value that passed
	fault  error  // of the first value that did not
}

// add evaluates a row. After the first one, only variables and replication channels count.
func (v *rowValidator) add(r row) {
	v.rows++
	isVariable := r.isVariable() && hasFilter.MatchString(v.set.Query)
	isChannel := slices.ContainsFunc(r, cell.isThread)
	counts := v.rows <= 1 || isVariable || isChannel
	if v.fault != nil || !counts {
		return
	}
	switch {
	case v.set.Column != "":
		v.judgeColumn(r)
	case isVariable:
		v.judge(r[0].text, r[1])
	case isChannel && v.set.bounds().isSet():
		v.judgeLag(r)
		v.judgeThreads(r)
	case isChannel:
		v.judgeThreads(r)
	default:
		v.judge("", r[0])
	}
}

func (v *rowValidator) judgeColumn(r row) {
	c, found := r.find(v.set.Column)
	if !found {
		v.fault = check.Faultf(check.Verdict, "query: no column %s", textfmt.Quote(v.set.Column))
		return
	}
	v.judge(c.column, c)
}

func (v *rowValidator) judgeLag(r row) {
	i := slices.IndexFunc(r, cell.isLag)
	if i < 0 {
		v.fault = check.Faultf(check.Verdict, "query: no column has the lag; set column")
		return
	}
	v.judgeNumber(r[i].column, r[i])
}

func (v *rowValidator) judgeThreads(r row) {
	for _, c := range r {
		if c.isThread() && v.fault == nil {
			v.judgeText(c.column, c)
		}
	}
}

// judge evaluates one value. The reason shows its name, unless that is empty.
func (v *rowValidator) judge(name string, c cell) {
	if v.set.bounds().isSet() {
		v.judgeNumber(name, c)
	} else {
		v.judgeText(name, c)
	}
}

// judgeNumber compares a value with the bounds.
func (v *rowValidator) judgeNumber(name string, c cell) {
	unmet := v.set.bounds().unmetBy(c)
	switch {
	case unmet != "":
		v.fault = check.Faultf(check.Verdict, "query: %s, want %s", c.show(name), unmet)
	case v.passed == "":
		v.passed = c.show(name)
	}
}

// judgeText compares a value with the expected ones. If there are none, it must be true.
func (v *rowValidator) judgeText(name string, c cell) {
	shown := c.show(name)
	want := v.set.Expect
	if len(want) == 0 && c.isThread() {
		want = []string{"Yes"} // it is "Connecting" while the source is unreachable
	}
	isWanted := len(want) > 0 && !c.null && isAmong(c.text, want)
	holdsTrue := !c.null && isTrue(c.text)
	switch {
	case len(want) > 0 && !isWanted:
		v.fault = check.Faultf(check.Verdict, "query: %s, want %s", shown, quoteChoices(want))
	case len(want) == 0 && !c.null && !holdsTrue && asksForRole(v.set.Query):
		v.fault = otherRole{check.Faultf(check.Verdict, "query: %s", shown)}
	case len(want) == 0 && !holdsTrue:
		v.fault = check.Faultf(check.Verdict, "query: %s", shown)
	case v.passed == "":
		v.passed = shown
	}
}

// maxShownName bounds the name of a column or variable in a reason, in bytes.
const maxShownName = 64

func quoteChoices(choices []string) string {
	var quoted []string
	for _, choice := range choices {
		quoted = append(quoted, textfmt.Quote(choice))
	}
	return strings.Join(quoted, " or ")
}

// conclude returns the fault of the run after the last row, if it has one.
func (v *rowValidator) conclude(r *check.Run) error {
	if v.rows == 0 {
		return check.Faultf(check.Verdict, "query: no row")
	}
	if v.fault == nil {
		r.AddStep("query: %s", v.passed)
	}
	return v.fault
}
