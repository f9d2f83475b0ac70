package status

import "luavs/engine/model/problem"

// SetOpen sets the problems that are not about one virtual server, and the fields that show some of them as text.
// A new kind of problem gets no such field.
func (s *Status) SetOpen(all []problem.Problem) {
	s.Open = all
	s.Problems = append([]string{}, problem.EvidenceOf(all, problem.PolicyRejected)...) // a list in JSON, even if it is empty
	s.StateLoss = firstEvidence(all, problem.StateLost)
	s.State = firstEvidence(all, problem.StateUnwritable)
	s.TLSProblems = problem.EvidenceOf(all, problem.TLSFilesInvalid)

	byPolicy := map[string][]problem.Problem{}
	for _, p := range all {
		byPolicy[p.Policy] = append(byPolicy[p.Policy], p)
	}
	for i := range s.Policies {
		p := &s.Policies[i]
		own := byPolicy[p.Name]
		p.Problem = firstEvidence(own, problem.Isolated, problem.ChecksLate)
		p.Restarted = firstEvidence(own, problem.PolicyRestarted)
		p.Failures = problem.FailuresOf(own)
	}
}

func firstEvidence(all []problem.Problem, names ...problem.Name) string {
	if texts := problem.EvidenceOf(all, names...); len(texts) > 0 {
		return texts[0]
	}
	return ""
}
