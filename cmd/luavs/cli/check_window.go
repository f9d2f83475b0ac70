package cli

import (
	"fmt"
	"slices"

	"luavs/engine/model"
	"luavs/engine/model/history"
)

// windowHints names the windows that put every server of a virtual server in maintenance.
func windowHints(s model.Service, windows []*model.Window) (texts []string) {
	if len(s.Servers) == 0 || len(s.Sources) > 0 || s.Spec.IsMonitor() {
		return nil
	}
	for _, w := range windows {
		remains := func(srv model.Server) bool {
			subject := history.Subject{Service: s.Spec.ServiceKey.String(), Name: s.Name, Server: srv.Name, Addr: srv.Destination.Addr.String()}
			return !w.Holds(subject.IsService, subject.IsServer)
		}
		if !slices.ContainsFunc(s.Servers, remains) {
			texts = append(texts, fmt.Sprintf("window %s puts every real server in maintenance; to keep serving, use windows at different times", w.Name))
		}
	}
	return texts
}
