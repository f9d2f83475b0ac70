package daemon

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine"
	"luavs/engine/journal"
	"luavs/engine/share"
	"luavs/engine/vrrp"
)

// goneForGood is recorded in the event history when an operator ends the wait for a missing director without giving a
// reason.
const goneForGood = "gone for good"

// order executes an operator command. If the command cannot be saved, the results warn that a restart would undo it.
func (p *process) order(ctx context.Context, o engine.Order) ([]engine.Ordered, error) {
	servers, err := p.execute(ctx, o)
	// A command can fail after it has changed some servers, and those changes must be saved too.
	if err != nil && len(servers) == 0 {
		return nil, err
	}
	warning := p.unsaved.save(ctx, p.store, o)
	for i := range servers {
		servers[i].Warning = joinNonEmpty("\n", servers[i].Warning, warning)
	}
	return servers, err
}

// execute passes a command to its target, which is a VIP, a missing director or real servers. It returns results only
// for real servers.
func (p *process) execute(ctx context.Context, o engine.Order) ([]engine.Ordered, error) {
	vips := p.vips.Status()
	vip, isVIP := vrrp.Find(vips, o.Server)

	// These options apply only to real servers. A yield that has one goes to the engine, which refuses it.
	selectsServers := o.Within != nil || o.Servers != nil || o.Tags != nil || o.Owner != ""
	isYield := o.Do == engine.DoYield && !selectsServers
	isResume := o.Do == engine.DoResume && !selectsServers
	hasYielded := !vip.Yield.Since.IsZero()
	if isYield {
		if isVIP {
			p.recordVIPCommand(vip, journal.Yield, o)
		}
		return nil, p.vips.Yield(o.Server, vrrp.Yield{Since: time.Now(), By: o.By, Why: checks.OneLine(o.Why)})
	}
	if isResume && hasYielded && o.Service == "" {
		p.recordVIPCommand(vip, journal.Resume, o)
		// The zero Yield ends the yield, so that this director may become the master again.
		return nil, p.vips.Yield(o.Server, vrrp.Yield{})
	}

	// A real server takes precedence over a missing director or a VIP of the same name, so the engine is tried first.
	servers, err := p.engine.Order(ctx, o)
	if err != nil && isResume {
		// Resuming a missing director, or a VIP with missing peers, tells LuaVS to stop waiting for their return.
		wasMissing := p.forgetDirector(o)
		if wasMissing {
			return nil, nil
		}
		if isVIP && len(vip.Missing) == 0 {
			return nil, fmt.Errorf("%w; %v has not yielded", err, vip)
		}
		if isVIP {
			p.forgetPeers(vip, o)
			return nil, nil
		}
	}

	hint := replicationHint(ctx, p.group, len(vips) > 0)
	for i := range servers {
		servers[i].Hint = joinNonEmpty("; ", servers[i].Hint, hint)
	}
	return servers, err
}

// recordVIPCommand adds a command for a VIP to the event history.
func (p *process) recordVIPCommand(vip vrrp.Status, kind journal.Kind, o engine.Order) {
	subject := journal.Subject{Service: vip.Name, Name: vip.String()}
	p.engine.Journal().Add(vip.Policy, subject, kind, checks.OneLine(o.Why), o.By)
}

// forgetPeers ends the wait for the missing VRRP peers of a VIP.
func (p *process) forgetPeers(vip vrrp.Status, o engine.Order) {
	peers := check.ShortList(vip.Missing, len(vip.Missing), ", ")
	o.Why = cmp.Or(o.Why, goneForGood+": "+peers)
	p.recordVIPCommand(vip, journal.Resume, o)
	p.vips.ForgetPeer(vip.Name)
}

// forgetDirector ends the wait for the director that a command names. It returns false if no such director of the
// cluster is missing.
func (p *process) forgetDirector(o engine.Order) bool {
	wasMissing := p.group.ForgetDirector(o.Server)
	if !wasMissing {
		return false
	}
	director := journal.Subject{Service: o.Server, Name: "director " + o.Server}
	reason := cmp.Or(checks.OneLine(o.Why), goneForGood)
	p.engine.Journal().Add("", director, journal.Resume, reason, o.By)
	return true
}

// replicationHint waits briefly until the other directors have the last command. If they do not get it, the result
// explains that to the operator; otherwise it is empty.
func replicationHint(ctx context.Context, group *share.Group, hasVIPs bool) string {
	if !group.IsDeclared() {
		if hasVIPs {
			return "this command applies only to this director; repeat it on the others"
		}
		return ""
	}

	isReplicated := group.Orders.Sync(ctx)
	if isReplicated {
		return ""
	}
	if group.Elects() {
		return "etcd is unavailable; the other directors get this command when it is back"
	}
	return "a peer is unreachable; it gets this command when it is back; see luavs status"
}

// joinNonEmpty joins the parts that are not empty.
func joinNonEmpty(separator string, parts ...string) string {
	parts = slices.DeleteFunc(parts, func(part string) bool { return part == "" })
	return strings.Join(parts, separator)
}
