package checks

import (
	"slices"
	"strings"

	"luavs/checks/check"
	"luavs/internal/dns"
	"luavs/internal/textfmt"
)

// judge evaluates the code of a response, and then its records.
func (c DNS) judge(r *check.Run, response dns.Message) error {
	return c.judgeRecords(r, dns.CodeName(response.Rcode), c.recordTexts(response))
}

func (c DNS) judgeRecords(r *check.Run, code string, records []string) error {
	if !c.accepts(code) {
		return check.Faultf(check.Status, "rcode %s, want %s", code, strings.Join(c.codes(), " or "))
	}
	missing := c.findMissing(records)
	count := len(records)
	switch {
	case missing != "":
		return check.Faultf(check.Body, "answer: %s not found in %d %s records", missing, count, c.typeName())
	case count < c.MinAnswers:
		return check.Faultf(check.Body, "answer: %d %s records, want %d", count, c.typeName(), c.MinAnswers)
	}
	if count == 1 {
		r.AddStep("%s, 1 record", code)
	} else {
		r.AddStep("%s, %d records", code, count)
	}
	return nil
}

// findMissing describes the first wanted record that is missing, if any.
func (c DNS) findMissing(records []string) string {
	for _, answer := range c.Answers {
		wanted, _ := canonicalAnswer(c.typeName(), answer)
		if !slices.Contains(records, wanted) {
			return textfmt.Quote(answer)
		}
	}
	if c.AnswerMatch != nil && !slices.ContainsFunc(records, c.AnswerMatch.MatchString) {
		return "a match of " + textfmt.Quote(c.AnswerMatch.String())
	}
	return ""
}

func (c DNS) accepts(code string) bool {
	return slices.ContainsFunc(c.codes(), func(accepted string) bool { return strings.EqualFold(accepted, code) })
}

// recordTexts returns the records of the queried type, as text. It skips others, such as the CNAME records that lead
// to them.
func (c DNS) recordTexts(response dns.Message) (texts []string) {
	kind := dns.TypeOf(c.typeName())
	for _, record := range response.Records {
		if record.Type == kind {
			texts = append(texts, recordText(record))
		}
	}
	return texts
}
