package replica

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"net/netip"
	"time"

	"luavs/checks"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/server"
	"luavs/engine/share"
)

// A slot is the place of one command.
type slot struct {
	*Replica
	addr    netip.AddrPort
	setting Setting
}

func (o slot) key() share.Key {
	return share.Key{Topic: o.topic, Name: o.addr.String() + "/" + string(o.setting)}
}

// staysInRotation reports whether the weight is above zero, both here and in the shared command.
func (o slot) staysInRotation() bool {
	shared, _, _ := o.shared()
	srv := o.server()
	return srv != nil && srv.Weight() > 0 && (shared.Do != doWeight || shared.Weight > 0)
}

// A recordWriter is [share.Records.Put], [share.Records.PutSoon] or [share.Records.Offer].
type recordWriter func(share.Key, []byte, time.Duration)

// publish writes the command that holds on this director, unless the others have it already. By and why
// describe a command that is not a mark.
func (o slot) publish(to recordWriter, by, why string) {
	shared, at, known := o.shared()
	isSummary := o.setting == Marks
	if o.local(at).isLike(shared) && (!known || shared.Summary == isSummary) {
		return
	}
	cmd := o.local(time.Now())
	cmd.Summary = isSummary
	if !cmd.isMark() {
		cmd.By, cmd.Why = cmp.Or(by, model.ByPolicyOn+o.director), why
	}
	o.write(to, cmd)
}

func (o slot) write(to recordWriter, cmd command) {
	text, _ := json.Marshal(cmd)
	ttl := time.Duration(0)
	if cmd.Do == retracted || cmd.Do == ended {
		ttl = pastCommandTTL
	}
	to(o.key(), text, ttl)
	o.records.SetInUse(o.key(), ttl == 0)
}

// sync makes this director and etcd agree on the command of the slot.
func (o slot) sync() error {
	shared, at, known := o.shared()
	switch local := o.local(at); {
	case !known && local.Do != retracted:
		o.write(o.records.Offer, o.local(time.Now()))
	case !known && o.hasReturned() && o.records.IsSettled(o.key()):
		o.write(o.records.Offer, command{Why: "the server was removed in the meantime"})
	case !known:
	case shared.Do == retracted || o.fits(shared):
		wasInUse := o.records.SetInUse(o.key(), shared.Do != retracted)
		if local.isLike(shared) {
			return nil
		}
		if shared.Do == retracted && !wasInUse && o.isMarkedAfter(at) {
			// The mark was set while this director did not share, so the earlier resume does not apply to it.
			o.write(o.records.Put, o.local(time.Now()))
			return nil
		}
		if err := o.apply(shared, at); err != nil {
			return err
		}
		o.note(local, shared)
	case o.awaitsServer():
	case o.records.SetInUse(o.key(), false):
		o.write(o.records.Offer, command{Do: ended, Declared: shared.Declared})
	case shared.Do == doWeight && !o.service.IsLeaving() && o.server() != nil:
		return fmt.Errorf("server %v: weight %d replaces a declared weight of %d, which is %d here",
			o.addr, shared.Weight, shared.Declared, o.server().Declared().Destination.Weight)
	}
	return nil
}

// hasReturned reports whether the command has ended, but would fit this director again.
func (o slot) hasReturned() bool {
	var last command
	r, _ := o.records.Get(o.key())
	if json.Unmarshal(r.Value, &last) != nil || last.Do != ended {
		return false
	}
	switch o.setting {
	case Membership:
		return o.fits(command{Do: doAdd})
	case Weight:
		return o.fits(command{Do: doWeight, Declared: last.Declared})
	}
	return o.fits(command{Do: doMaintenance})
}

// shared returns the command of all directors, and when it was given.
func (o slot) shared() (cmd command, at time.Time, known bool) {
	r, known := o.records.Get(o.key())
	if r.Value != nil && (json.Unmarshal(r.Value, &cmd) != nil || cmd.Do == ended) {
		return command{}, r.At, false
	}
	cmd.By, cmd.Why, cmd.Name = checks.OneLine(cmd.By), checks.OneLine(cmd.Why), checks.OneLine(cmd.Name)
	return cmd, r.At, known
}

// local returns the command that holds on this director, as if it was given at a time.
func (o slot) local(at time.Time) (cmd command) {
	owner, isOwned := o.setting.owner()
	switch srv := o.server(); {
	case o.service.IsLeaving():
	case o.setting == Membership:
		if added, ok := o.service.Added(o.addr); ok {
			cmd = command{Do: doAdd, Name: added.Name, Weight: added.Weight, AtOnce: added.AtOnce, Tags: added.Tags, State: added.Mark}
		}
	case srv == nil:
	case o.setting == Weight && srv.Weight() != srv.Declared().Destination.Weight:
		cmd = command{Do: doWeight, Weight: srv.Weight(), Declared: srv.Declared().Destination.Weight}
	case o.setting == Marks:
		cmd = commandOf(o.commands().InEffect(), at)
	case isOwned:
		cmd = commandOf(o.service.Marks(o.addr).Of(owner), at)
	}
	return cmd
}

// fits reports whether a command is valid, and for a server as this director has it.
func (o slot) fits(cmd command) bool {
	switch srv := o.server(); {
	case o.service.IsLeaving() || cmd.Weight < 0 || cmd.Weight > math.MaxInt32:
		return false
	case o.setting == Membership:
		isState := cmd.State == "" || cmd.State == model.MarkDrain || cmd.State == model.MarkMaintenance
		return cmd.Do == doAdd && isState && (srv == nil || srv.Origin() == model.OriginAdded)
	case o.setting == Weight:
		return cmd.Do == doWeight && srv != nil && srv.Declared().Destination.Weight == cmd.Declared
	default:
		_, isOwned := o.setting.owner()
		return isOwned && cmd.isMark() && srv != nil
	}
}

// apply carries out the command of another director. Its error says that this one has another policy.
func (o slot) apply(cmd command, at time.Time) error {
	owner, isOwned := o.setting.owner()
	switch srv := o.server(); {
	case cmd.Do == doAdd:
		added := model.Member{Addr: o.addr, Name: cmd.Name, Weight: cmd.Weight, AtOnce: cmd.AtOnce, Tags: cmd.Tags, Mark: cmd.State}
		return o.service.Add(added)
	case cmd.Do == doWeight:
		return o.service.SetWeight(o.addr, cmd.Weight)
	case isOwned:
		o.service.SetMarks(o.addr, o.service.Marks(o.addr).With(cmd.mark(owner, at)))
	case o.setting == Membership:
		return o.service.Remove(o.addr)
	case o.setting == Weight && srv != nil:
		return o.service.SetWeight(o.addr, srv.Declared().Destination.Weight)
	}
	return nil
}

// note adds a command to the event history, unless that shows the new state of the server anyway.
func (o slot) note(before, next command) {
	if next.isMark() && next.Do != before.Do {
		return
	}
	kind := journal.Resume
	switch {
	case next.Do == doDrain:
		kind = journal.Drain
	case next.Do == doMaintenance:
		kind = journal.Maintenance
	case next.Do == doAdd:
		kind = journal.Add
	case o.setting == Membership:
		kind = journal.Remove
	case o.setting == Weight:
		kind = journal.Weight
	}
	o.service.Note(Entry{Addr: o.addr, Name: next.Name, Kind: kind, Why: next.Why, By: next.By})
}

// server returns the server of the slot, or nil if the service does not have it.
func (o slot) server() *server.Server { return o.service.Server(o.addr) }
