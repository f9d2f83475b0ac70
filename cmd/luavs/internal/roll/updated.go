package roll

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/cmd/luavs/internal/await"
	"luavs/engine"
)

// A proof is how a server was when it had recovered from its update.
type proof struct {
	label    string // such as "web1 (192.168.0.1:80) in www"
	ip       netip.Addr
	serving  bool
	returned time.Time
}

// proofs have the updated servers that must stay healthy.
type proofs map[await.Key]proof

func (p proofs) add(s Server) {
	label := fmt.Sprintf("%v in %s", s, cmp.Or(s.Service.Name, s.Service.Service))
	p[s.Key()] = proof{label: label, ip: s.ip(), serving: s.Serving, returned: s.Returned}
}

// check returns an error if anything has taken one of the servers out, even if it has returned since.
func (p proofs) check(at site) error {
	var lapses []string
	for key, before := range p {
		if what := before.lapse(at.reading[key]); what != "" {
			lapses = append(lapses, before.label+" "+what)
		}
	}
	if len(lapses) == 0 {
		return nil
	}
	return errors.New(slices.Min(lapses) + "\nrun the roll again with a fixed or the previous release")
}

// lapse says what has happened to the server since, if anything.
func (p proof) lapse(now await.Server) string {
	switch {
	case !now.IsListed():
		return "was dropped by its source after its update"
	case !now.Service.Settled:
		return "" // the daemon has just restarted
	case now.Mark != nil:
		return "was taken out after its update, by " + await.DescribeOwners(*now.ServerStatus)
	case now.Suspect != nil, now.State == engine.StateDown && !now.Standby:
		return "went down after its update: " + now.StateReason()
	case now.State == engine.StateUnknown, now.Returned.After(p.returned):
		return "was down or out of rotation for a while after its update; see luavs why"
	case p.serving && !now.Serving && !now.Standby:
		return "has lost its weight after its update: " + now.StateReason()
	}
	return ""
}

// takeReplicas removes the servers on the machines of replicas, and returns them. They may fail in any virtual server
// while their primary restarts. A replica is a standby with another role where an updated server had clients.
func (p proofs) takeReplicas(at site, updated []Server) (replicas []await.Key) {
	hadClients := map[string]bool{}
	for _, s := range updated {
		hadClients[s.Service.Service] = hadClients[s.Service.Service] || s.isInRotation()
	}
	machines := map[netip.Addr]bool{}
	for key, proof := range p {
		if s := at.reading[key]; hadClients[key.Service] && s.IsListed() && s.Standby && s.State == engine.StateDown {
			machines[proof.ip] = true
		}
	}
	for key, proof := range p {
		if machines[proof.ip] {
			replicas = append(replicas, key)
			delete(p, key)
		}
	}
	slices.SortFunc(replicas, func(a, b await.Key) int { return cmp.Compare(a.String(), b.String()) })
	return replicas
}
