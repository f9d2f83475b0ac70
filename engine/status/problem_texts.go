package status

import (
	"slices"
	"strings"

	"luavs/engine/model"
)

// Before 0.4.0, a status had no list of problems, but a field with a text for each of some kinds. This file converts
// between the two, for older clients and older daemons. A new kind of problem gets no such field.

// SetOpen sets the problems that are not about one virtual server, and the released fields that show them as text.
func (s *Status) SetOpen(all []model.Problem) {
	s.Open = all
	s.Problems = append([]string{}, model.EvidenceOf(all, model.ProblemPolicyRejected)...) // a list in JSON, even if it is empty
	s.StateLoss = firstEvidence(all, model.ProblemStateLost)
	s.State = firstEvidence(all, model.ProblemStateUnwritable)
	s.TLSProblems = model.EvidenceOf(all, model.ProblemTLSFilesInvalid)

	byPolicy := map[string][]model.Problem{}
	for _, p := range all {
		byPolicy[p.Policy] = append(byPolicy[p.Policy], p)
	}
	for i := range s.Policies {
		p := &s.Policies[i]
		own := byPolicy[p.Name]
		p.Problem = firstEvidence(own, model.ProblemIsolated, model.ProblemChecksLate)
		p.Restarted = firstEvidence(own, model.ProblemPolicyRestarted)
		p.Failures = model.FailuresOf(own)
	}
}

func firstEvidence(all []model.Problem, names ...model.ProblemName) string {
	if texts := model.EvidenceOf(all, names...); len(texts) > 0 {
		return texts[0]
	}
	return ""
}

// ProblemsOfTexts is the reverse of [Status.SetOpen], for the status of an older daemon.
func (s *Status) ProblemsOfTexts() (all []model.Problem) {
	for _, text := range s.Problems {
		file, _, _ := strings.Cut(text, ":")
		all = append(all, model.NewProblem(model.ProblemPolicyRejected, text).About(file))
	}
	all = append(all, model.ProblemIf(model.ProblemStateLost, s.StateLoss)...)
	all = append(all, model.ProblemIf(model.ProblemStateUnwritable, s.State)...)
	for _, text := range s.TLSProblems {
		all = append(all, model.NewProblem(model.ProblemTLSFilesInvalid, text).About(text))
	}
	for i := range s.Policies {
		all = append(all, s.Policies[i].problemsOfTexts()...)
	}
	return all
}

func (p *PolicyStatus) problemsOfTexts() []model.Problem {
	ofChecks := model.ProblemChecksLate
	if p.Isolated {
		ofChecks = model.ProblemIsolated
	}
	all := slices.Concat(model.ProblemIf(ofChecks, p.Problem), model.ProblemIf(model.ProblemPolicyRestarted, p.Restarted))
	for _, text := range p.Failures {
		all = append(all, model.NewProblem(model.ProblemFunctionFailed, text).About(text))
	}
	for i := range all {
		all[i].Policy = p.Name
	}
	return all
}
