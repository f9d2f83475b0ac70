package state

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"luavs/engine/share"
)

// privatePrefix begins the names of values that stay on their director: the runs of remedies without once.
const privatePrefix = "remedy/"

// notifierPrefix begins the names of what notifiers have sent. The leaders of a cluster continue from that, whereas each
// director of a pair keeps its own.
const notifierPrefix = "notify."

// WindowPrefix begins the names of values that record the last handler of a window. They too stay on their director.
const WindowPrefix = "luavs window/"

// Share has the values of policies hold on all directors; a nil group ends that. Directors know a policy by
// the name of its file, or by its path if another one has that name.
func (s *Store) Share(g *share.Group, policies []string) {
	files, topics, byTopic := map[string]int{}, map[*Values]string{}, map[string]*Values{}
	var records *share.Records
	if g != nil {
		for _, path := range policies {
			files[filepath.Base(path)]++
		}
		for _, path := range policies {
			topic := filepath.Base(path)
			if files[topic] > 1 {
				topic = path
			}
			topics[s.Values(path)], byTopic[topic] = topic, s.Values(path)
		}
		records = g.Values
		records.OnChange(func(keys []share.Key) {
			for _, k := range keys {
				byTopic[k.Topic].changed(k.Name)
			}
		})
	}
	s.mu.Lock()
	all := slices.Collect(maps.Values(s.values))
	s.mu.Unlock()
	for _, v := range all {
		v.share(records, topics[v], g.Elects())
	}
}

func (v *Values) share(records *share.Records, topic string, inCluster bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.inCluster = inCluster
	before := v.topic
	v.records, v.topic = records, topic
	if topic != "" && topic != before {
		for _, name := range slices.AppendSeq(records.Names(topic), maps.Keys(v.all)) {
			v.follow(name)
		}
	}
}

func (v *Values) changed(name string) {
	if v != nil {
		v.mu.Lock()
		defer v.mu.Unlock()
		v.follow(name)
	}
}

func (v *Values) key(name string) (k share.Key, shared bool) {
	has := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
	isPrivate := has(privatePrefix) || has(WindowPrefix) || has(notifierPrefix) && !v.inCluster
	return share.Key{Topic: v.topic, Name: name}, v.topic != "" && !isPrivate
}

// follow takes over a value of the directors, or offers them one that they do not know. Each of them keeps
// the limits for what it sets.
func (v *Values) follow(name string) {
	k, shared := v.key(name)
	if !shared || len(name) > MaxName {
		return
	}
	r, known := v.records.Get(k)
	switch own, exists := v.all[name]; {
	case r.Value != nil:
		v.replace(name, value{r.Value, r.Expires()})
	case exists && known:
		v.remove(name)
	case exists:
		v.records.Offer(k, own.JSON, own.ttl())
	}
}

// publish tells other directors of a value; the zero one is a deletion.
func (v *Values) publish(name string, fresh value) {
	if k, shared := v.key(name); shared {
		v.records.Put(k, fresh.JSON, fresh.ttl())
	}
}

func (v value) ttl() time.Duration {
	if v.Expires.IsZero() {
		return 0
	}
	return max(1, time.Until(v.Expires))
}

// Origin returns the director that has set a value, and when the value expires by the clock of this one. They
// are zero if it is not shared.
func (v *Values) Origin(name string) (director string, expires time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if k, shared := v.key(name); shared && v.all[name].JSON != nil {
		r, _ := v.records.Get(k)
		return r.By, r.Expires()
	}
	return "", time.Time{}
}
