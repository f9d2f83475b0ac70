package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
)

// A vipStory is how a vrrp or an announce came to its state. Its JSON form is what luavs why --json prints.
type vipStory struct {
	VIP       vrrp.Status       `json:"vip"`
	Problems  []problem.Problem `json:"open_problems,omitempty"`
	Readiness string            `json:"readiness,omitempty"` // of the peers, which says why a former master gave way
	history.Found
}

// findVIPs returns each vrrp and announce that has a name, an address or a tracked check.
func findVIPs(current status.Status, name string) (found []vipStory) {
	for _, vip := range current.VIPs {
		if !isVIPCalled(vip, name) {
			continue
		}
		story := vipStory{VIP: vip, Readiness: summary.ReadinessText(current.Share)}
		for _, p := range assess.DirectorProblems(current) {
			if p.VIP == vip.String() {
				story.Problems = append(story.Problems, p)
			}
		}
		found = append(found, story)
	}
	return found
}

func isVIPCalled(vip vrrp.Status, name string) bool {
	names := []string{vip.Name, vip.String()}
	for _, a := range vip.Addresses {
		names = append(names, a.Prefix.Addr().String(), a.Prefix.String())
	}
	for _, t := range vip.Tracked {
		names = append(names, t.Name)
	}
	return slices.Contains(names, name) || slices.Contains(names, history.Canonical(name))
}

// explainVIPs prints the stories with their latest events.
func (o *whyOptions) explainVIPs(w *page, client *api.Client, stories []vipStory, now time.Time) (err error) {
	for i, story := range stories {
		stories[i].Found, err = client.History(context.Background(), history.Query{Service: story.VIP.String(), Limit: maxWhyEvents})
		if err != nil {
			return err
		}
	}
	if o.asJSON {
		return json.NewEncoder(w.out).Encode(stories)
	}
	for _, story := range stories {
		story.print(w, now)
	}
	return nil
}

func (s vipStory) print(w *page, now time.Time) {
	printVIP(w, s.VIP, now)
	for _, t := range s.VIP.Tracked {
		isItsProblem := func(p problem.Problem) bool { return p.Part == t.Name }
		isShown := t.Failure() == s.VIP.Unfit || slices.ContainsFunc(s.Problems, isItsProblem)
		if t.Failure() != "" && !isShown {
			terminal.Fprintln(w, " ", t.Failure())
		}
	}
	if s.Readiness != "" {
		terminal.Fprintln(w, " ", s.Readiness)
	}
	printProblems(w, "  ", s.Problems, now, func(problem.Problem) bool { return true })
	fmt.Fprintln(w)
	for _, e := range s.Entries {
		printEntry(w, "  ", e)
	}
	fmt.Fprintln(w)
}
