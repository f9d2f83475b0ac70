package policy

import (
	"fmt"
	"slices"

	"luavs/engine/model"
)

// inspectQuorumHandlers adds a hint for each handler that waits for the quorum of virtual servers that have none.
// Only a policy function or a sorry page defines a quorum.
func (h *hintList) inspectQuorumHandlers(d *draft) {
	const format = "this handler never gets %s, because a virtual server without a policy or a sorry page has no quorum; " +
		"set policy = policy.standard {}"
	// With data.follow, a virtual server with a quorum may still arrive.
	mayAnyHaveQuorum := len(d.followers) > 0 || slices.ContainsFunc(d.services, hasQuorum)

	for _, kind := range []model.EventKind{model.EventQuorumLost, model.EventQuorumGained, model.EventQuorumFound} {
		for _, handler := range d.handlers.byKind[kind] {
			canRun := mayAnyHaveQuorum
			if handler.service != nil {
				canRun = hasQuorum(d.byKey[*handler.service])
			}
			if !canRun {
				h.add(handler.at, fmt.Sprintf(format, kind))
			}
		}
	}
}

// hasQuorum is false for nil, which stands for a virtual server that is not declared.
func hasQuorum(s *declaredService) bool {
	if s == nil {
		return false
	}
	return s.service.Decider != nil || s.service.SorryPage != nil
}
