package cli

import (
	"fmt"
	"slices"

	"luavs/engine/model"
)

// shortConnectionFaults says what the schedulers that count connections do with weights if connections are short.
var shortConnectionFaults = map[string]string{
	"wlc": "a server that has just joined or gained weight gets far more than its share",
	"sed": "a server with a low weight gets almost no clients",
	"nq":  "an idle server gets clients whatever its weight",
}

// schedulerHints names the features of a virtual server that its scheduler defeats if connections are short. The
// status leaves these hints out, because the same policy is right for long connections.
func schedulerHints(s model.Service) (texts []string) {
	fault := shortConnectionFaults[s.Spec.Scheduler]
	hasPool := len(s.Servers) > 1 || mayGainServers(s)
	hasChoice := hasPool && !s.DeciderTraits.SelectsOne && !s.Spec.IsMonitor()
	if fault == "" || !hasChoice {
		return nil
	}
	const format = `with short connections, the scheduler %s defeats %s: %s; set scheduler = "wrr" unless connections last for seconds`
	if hasSlowStart(s) {
		texts = append(texts, fmt.Sprintf(format, s.Spec.Scheduler, "slow_start", fault))
	}
	if s.DeciderTraits.SetsWeights {
		texts = append(texts, fmt.Sprintf(format, s.Spec.Scheduler, "the weighting by the policy", fault))
	}
	return texts
}

func mayGainServers(s model.Service) bool { return len(s.Sources) > 0 || s.CodeTraits.AddsServers }

// hasSlowStart reports whether a declared server starts slowly, or one that joins later would.
func hasSlowStart(s model.Service) bool {
	if slices.ContainsFunc(s.Servers, func(srv model.Server) bool { return srv.SlowStart > 0 }) {
		return true
	}
	if s.Join == nil || !mayGainServers(s) {
		return false
	}
	joined, _ := s.Join(model.DynamicServer{Addr: s.Spec.Addr}) // Even a server with an invalid address inherits the settings.
	return joined.SlowStart > 0
}
