package daemon

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine"
	"luavs/engine/journal"
	"luavs/engine/share"
	"luavs/engine/vrrp"
)

// order carries out an order, and warns if a restart would undo it.
func (p *process) order(ctx context.Context, o engine.Order) ([]engine.Ordered, error) {
	servers, err := p.carryOut(ctx, o)
	if err != nil && len(servers) == 0 {
		return nil, err
	}
	if warning := p.unsaved.save(ctx, p.store, o); warning != "" {
		for i := range servers {
			servers[i].Warning = strings.TrimPrefix(servers[i].Warning+"\n"+warning, "\n")
		}
	}
	return servers, err
}

// carryOut carries out an order to a vrrp or an announce, and passes others to the engine. Only those return
// servers.
func (p *process) carryOut(ctx context.Context, o engine.Order) ([]engine.Ordered, error) {
	all := p.vips.Status()
	vip, isVIP := vrrp.Find(all, o.Server)
	onlyServers := o.Within != nil || o.Servers != nil || o.Tags != nil || o.Owner != "" // the engine then refuses a yield
	note := func(kind journal.Kind) {
		p.engine.Journal().Add(vip.Policy, journal.Subject{Service: vip.Name, Name: vip.String()}, kind, checks.OneLine(o.Why), o.By)
	}
	switch {
	case onlyServers:
	case o.Do == engine.DoYield:
		if isVIP {
			note(journal.Yield)
		}
		return nil, p.vips.Yield(o.Server, vrrp.Yield{Since: time.Now(), By: o.By, Why: checks.OneLine(o.Why)})
	case o.Do == engine.DoResume && o.Service == "" && !vip.Yield.Since.IsZero():
		note(journal.Resume)
		return nil, p.vips.Yield(o.Server, vrrp.Yield{})
	}
	servers, err := p.engine.Order(ctx, o)
	resumesNoServer := err != nil && !onlyServers && o.Do == engine.DoResume // only now, because a server may have the same name
	if resumesNoServer && p.forgetDirector(o) {
		return nil, nil
	}
	if resumesNoServer && isVIP {
		if len(vip.Missing) > 0 {
			o.Why = cmp.Or(o.Why, "gone for good: "+check.ShortList(vip.Missing, len(vip.Missing), ", "))
			note(journal.Resume)
			p.vips.ForgetPeer(vip.Name)
			return nil, nil
		}
		return nil, fmt.Errorf("%w; %v has not yielded", err, vip)
	}
	hint := replicationHint(ctx, p.group, len(all) > 0)
	for i := range servers {
		servers[i].Hint = strings.Trim(servers[i].Hint+"; "+hint, "; ")
	}
	return servers, err
}

// forgetDirector ends the wait for the missing director of the cluster that a command names, and reports whether there is one.
func (p *process) forgetDirector(o engine.Order) bool {
	if !p.group.ForgetDirector(o.Server) {
		return false
	}
	director := journal.Subject{Service: o.Server, Name: "director " + o.Server}
	p.engine.Journal().Add("", director, journal.Resume, cmp.Or(checks.OneLine(o.Why), "gone for good"), o.By)
	return true
}

// replicationHint waits briefly until the other directors have the last command, and says so if they do not.
func replicationHint(ctx context.Context, g *share.Group, hasVIPs bool) string {
	switch {
	case !g.IsDeclared() && hasVIPs:
		return "this command applies only to this director; repeat it on the others"
	case !g.IsDeclared(), g.Orders.Sync(ctx):
		return ""
	case g.Elects():
		return "etcd is unavailable; the other directors get this command when it is back"
	}
	return "a peer is unreachable; it gets this command when it is back; see luavs status"
}
