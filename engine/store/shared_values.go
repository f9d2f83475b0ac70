package store

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"luavs/engine/ha/cluster"
)

// This file replicates the [Values] of policies between the directors of a cluster or a pair. Each policy is one topic
// in the group's [cluster.Records].

// localPrefixes begin the names of the values that say what this director has done, or has yet to do. They are never
// replicated, because another director would take them for its own.
var localPrefixes = []string{
	remedyPrefix,
	WindowPrefix,
	LocalRosterPrefix,
	LocalAlertPrefix,
	"keepalived.scripts ", // These are the VRRP states whose notify scripts ran last.
	"keepalived.hooks ",   // These are the hooks that ha_suspend holds back.
}

// remedyPrefix begins the names of the values in which remedies count their runs on one director.
const remedyPrefix = "remedy/"

// notifierPrefix begins the names of the values in which notifiers record what they have sent. A cluster replicates
// them, so that a new leader continues where the last one stopped. Each director of a pair keeps its own.
const notifierPrefix = "notify."

// WindowPrefix begins the names of the values that record which handler of a scheduled window ran last. They are never
// replicated.
const WindowPrefix = "luavs window/"

// PausePrefix begins the names of the values that hold the pauses of jobs, remedies, windows and notifiers.
const PausePrefix = "luavs pause/"

// RosterPrefix begins the names of the values by which LuaVS recognises the declarations of a policy after an edit.
// Those under LocalRosterPrefix are never replicated.
const (
	RosterPrefix      = "luavs roster/"
	LocalRosterPrefix = RosterPrefix + "local/"
)

// AlertPrefix begins the names of the values that say which alerts are pending or firing. Those under LocalAlertPrefix
// are never replicated.
const (
	AlertPrefix      = "luavs alert/"
	LocalAlertPrefix = AlertPrefix + "local/"
)

// Share replicates the values of the given policies to all directors of a group. A nil group ends the replication. In
// either case, it settles the [Values.PolicyName] of each.
func (s *Store) Share(g *cluster.Group, policies []string) {
	names := topicsOf(policies)
	for path, name := range names {
		s.Values(path).setPolicyName(name)
	}

	topics := map[*Values]string{}
	var records *cluster.Records
	if g != nil {
		valuesByTopic := map[string]*Values{}
		for path, topic := range names {
			values := s.Values(path)
			topics[values] = topic
			valuesByTopic[topic] = values
		}
		records = g.Values
		records.OnChange(func(keys []cluster.Key) {
			for _, key := range keys {
				// Another director may have a policy that this one lacks.
				if values := valuesByTopic[key.Topic]; values != nil {
					values.applyRemoteChange(key.Name)
				}
			}
			deliverDecisions(g, keys, valuesByTopic)
		})
	}

	s.mu.Lock()
	all := slices.Collect(maps.Values(s.values))
	s.mu.Unlock()
	for _, values := range all {
		values.share(records, topics[values], g.Elects())
	}
}

// topicsOf returns the topic of each policy, indexed by path. The topic is the name of the file, so that directors may
// keep it in different directories. Files with equal names use their paths instead.
func topicsOf(policies []string) map[string]string {
	filesByName := map[string]int{}
	for _, path := range policies {
		filesByName[filepath.Base(path)]++
	}
	topics := map[string]string{}
	for _, path := range policies {
		topic := filepath.Base(path)
		if filesByName[topic] > 1 {
			topic = path
		}
		topics[path] = topic
	}
	return topics
}

// PolicyName returns the name that tells the policy from the others of this director, and is the same on all directors.
// It can change when another file is added or removed.
func (v *Values) PolicyName() string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return cmp.Or(v.policyName, filepath.Base(v.policy))
}

func (v *Values) setPolicyName(name string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.policyName = name
}

// share sets the topic under which the values are replicated, or none if it is empty. On joining a topic, it reconciles
// every name that either side knows.
func (v *Values) share(records *cluster.Records, topic string, inCluster bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	joinsTopic := topic != "" && topic != v.topic
	v.records = records
	v.topic = topic
	v.inCluster = inCluster
	formerTopic := v.formerTopic
	v.formerTopic = ""
	if !joinsTopic {
		return
	}
	if formerTopic != "" {
		v.carryOverTopic(formerTopic)
	}
	names := slices.AppendSeq(records.Names(topic), maps.Keys(v.all))
	for _, name := range names {
		v.reconcile(name)
	}
}

func (v *Values) applyRemoteChange(name string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.reconcile(name)
}

// sharedKey returns the key under which a value is replicated, and false if it is not replicated. The caller holds mu.
func (v *Values) sharedKey(name string) (key cluster.Key, isShared bool) {
	isNeverShared := slices.ContainsFunc(localPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
	isNotifierOutsideCluster := strings.HasPrefix(name, notifierPrefix) && !v.inCluster
	isLocal := isNeverShared || isNotifierOutsideCluster
	if v.topic == "" || isLocal {
		return cluster.Key{}, false
	}
	return cluster.Key{Topic: v.topic, Name: name}, true
}

// reconcile adopts the group's value or its deletion, or offers the local value if the group has never seen the name.
// It does not enforce MaxValues, because the director that set the value has done so. The caller holds mu.
func (v *Values) reconcile(name string) {
	key, isShared := v.sharedKey(name)
	if !isShared || len(name) > MaxName {
		return
	}
	remote, isKnownToGroup := v.records.Get(key)
	if remote.Value != nil {
		v.replace(name, value{JSON: remote.Value, Expires: remote.Expires()})
		return
	}

	local, exists := v.all[name]
	if !exists {
		return
	}
	if isKnownToGroup {
		v.remove(name)
	} else {
		v.records.Offer(key, local.JSON, local.ttl())
	}
}

// publish sends a changed value to the other directors. The zero value deletes it. The caller holds mu.
func (v *Values) publish(name string, changed value) {
	if key, isShared := v.sharedKey(name); isShared {
		v.records.Put(key, changed.JSON, changed.ttl())
	}
}

// ttl returns the time until the value expires. Zero means never, so a value that has already expired gets the shortest
// positive time.
func (v value) ttl() time.Duration {
	if v.Expires.IsZero() {
		return 0
	}
	return max(time.Nanosecond, time.Until(v.Expires))
}

// Origin returns the director that has set a value, and when the value expires by the clock of this director. Both are
// zero if the value is not replicated.
func (v *Values) Origin(name string) (director string, expires time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()
	key, isShared := v.sharedKey(name)
	if !isShared || v.all[name].JSON == nil {
		return "", time.Time{}
	}
	record, _ := v.records.Get(key)
	return record.By, record.Expires()
}
