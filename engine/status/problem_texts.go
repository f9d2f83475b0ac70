package status

import "luavs/engine/model"

// SetOpen sets the problems that are not about one virtual server, and the fields that show some of them as text.
// A new kind of problem gets no such field.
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
