package policy

import (
	"fmt"
	"slices"

	"luavs/engine/model"
)

// inspectQuorumHandlers adds a hint for each handler that waits for the quorum of virtual servers without a policy
// function, because only such a function reports a quorum.
func (h *hintList) inspectQuorumHandlers(d *draft) {
	const format = "this handler never gets %s, because a virtual server without the field policy has no quorum; " +
		"set policy = policy.standard {}"
	hasPolicy := func(s *declaredService) bool { return s != nil && s.service.Decider != nil }
	// With data.follow, a virtual server with a policy may still arrive.
	mayAnyHavePolicy := len(d.followers) > 0 || slices.ContainsFunc(d.services, hasPolicy)

	for _, kind := range []model.EventKind{model.EventQuorumLost, model.EventQuorumGained, model.EventQuorumFound} {
		for _, handler := range d.handlers.byKind[kind] {
			canRun := mayAnyHavePolicy
			if handler.service != nil {
				canRun = hasPolicy(d.byKey[*handler.service])
			}
			if !canRun {
				h.add(handler.at, fmt.Sprintf(format, kind))
			}
		}
	}
}
