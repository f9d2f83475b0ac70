package store

import (
	"cmp"
	"maps"
	"path/filepath"

	"luavs/engine/ha/cluster"
)

// Inherit replaces the values by a copy of those that the policy had under a former name. Call it before
// [Store.Share] gets the new name.
func (v *Values) Inherit(former *Values) {
	former.mu.Lock()
	inherited := maps.Clone(former.all)
	formerTopic := cmp.Or(former.topic, filepath.Base(former.policy))
	former.mu.Unlock()

	v.removeAll()
	v.mu.Lock()
	defer v.mu.Unlock()
	v.formerTopic = formerTopic
	for name, copied := range inherited {
		v.replace(name, copied)
	}
}

// carryOverTopic copies to the policy's topic what the group has more recently set under its former one. The topic
// need not be empty: directors rename a file one after another, and a file may get an earlier name back. The caller
// holds mu.
func (v *Values) carryOverTopic(formerTopic string) {
	v.deleteLeftovers(formerTopic)
	for _, name := range v.records.Names(formerTopic) {
		key, isShared := v.sharedKey(name)
		formerKey := cluster.Key{Topic: formerTopic, Name: name}
		former, _ := v.records.Get(formerKey)
		current, _ := v.records.Get(key)
		if isShared && isNewer(former, current) {
			v.publish(name, value{JSON: former.Value, Expires: former.Expires()})
		}
		// The original must stay, because other directors may not have renamed the file yet. The mark lets
		// deleteLeftovers recognise it, and lasts until another director changes the record.
		v.records.SetInUse(formerKey, true)
	}
}

// deleteLeftovers cleans the topic of a file that gets an earlier name back. If this director took a value along when
// it left the topic, and the topic that it now comes from knows nothing of it, the value was deleted there so long ago
// that the group has forgotten the deletion. The caller holds mu.
func (v *Values) deleteLeftovers(formerTopic string) {
	for _, name := range v.records.Names(v.topic) {
		wasCarriedOver := v.records.SetInUse(cluster.Key{Topic: v.topic, Name: name}, false)
		_, isKnownToGroup := v.records.Get(cluster.Key{Topic: formerTopic, Name: name})
		_, isInherited := v.all[name]
		if wasCarriedOver && !isKnownToGroup && !isInherited {
			v.publish(name, value{})
		}
	}
}

// isNewer orders the records of two keys. A deletion arrives without its stamp, so this director's clock decides then.
func isNewer(r, than cluster.Record) bool {
	if r.Value == nil || than.Value == nil {
		return r.At.After(than.At)
	}
	return r.Stamp > than.Stamp
}
