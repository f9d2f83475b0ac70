package override

import (
	"encoding/json"
	"net/netip"
	"strings"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
)

// Records are the commands of all directors; see [cluster.Records].
type Records interface {
	Names(topic string) []string
	Revisions(topic string) cluster.Revisions
	Get(cluster.Key) (cluster.Record, bool)
	IsSettled(cluster.Key) bool
	SetInUse(cluster.Key, bool) (was bool)
	Put(cluster.Key, []byte, time.Duration)
	PutSoon(cluster.Key, []byte, time.Duration)
	Offer(cluster.Key, []byte, time.Duration)
}

// A priority says how a message is written.
type priority int

const (
	// explicit is for a request of an operator or a policy.
	explicit priority = iota
	// batched is for frequent changes, which may be delayed.
	batched
	// automatic is for what LuaVS does by itself, and yields to a concurrent change.
	automatic
)

// A topic is the shared records of one virtual server.
type topic struct {
	records Records
	name    string
}

// shared returns nil if this director shares nothing.
func (sc *Service) shared() *topic {
	records := sc.store.records.Load()
	if records == nil {
		return nil
	}
	return &topic{records: *records, name: sc.service}
}

// sharedKey returns a key in the form SERVER/SETTING or SERVER/SETTING/OWNER.
func (t *topic) sharedKey(k Key) cluster.Key {
	name := k.Server.String() + "/" + string(k.Setting)
	if k.Owner != "" {
		name += "/" + string(k.Owner)
	}
	return cluster.Key{Topic: t.name, Name: name}
}

// keys returns the valid keys of the shared records.
func (t *topic) keys() (all []Key) {
	for _, name := range t.records.Names(t.name) {
		server, rest, _ := strings.Cut(name, "/")
		setting, owner, _ := strings.Cut(rest, "/")
		addr, err := netip.ParseAddrPort(server)
		k := Key{addr, Setting(setting), model.Owner(owner)}
		hasStrayOwner := k.Owner != "" && k.Setting != AdminStates
		if err == nil && !hasStrayOwner && !k.Owner.IsDerived() {
			all = append(all, k)
		}
	}
	return all
}

func (t *topic) read(k Key) entry {
	shared, isKnown := t.records.Get(t.sharedKey(k))
	if !isKnown {
		return entry{state: unknown}
	}
	return parseEntry(k, shared)
}

func (t *topic) write(k Key, p priority, m message) {
	put := t.records.Put
	switch p {
	case batched:
		put = t.records.PutSoon
	case automatic:
		put = t.records.Offer
	}
	// A message is plain data, which always encodes.
	text, _ := json.Marshal(m)
	put(t.sharedKey(k), text, m.ttl())
	t.setApplied(k, m.ttl() == 0)
}

// setApplied records whether the present version of a shared command applies on this director.
func (t *topic) setApplied(k Key, isApplied bool) { t.records.SetInUse(t.sharedKey(k), isApplied) }

// wasApplied returns and forgets what setApplied has recorded. It is false if another director has changed the command
// since.
func (t *topic) wasApplied(k Key) bool { return t.records.SetInUse(t.sharedKey(k), false) }
