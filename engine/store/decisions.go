package store

import (
	"context"
	"strconv"
	"strings"
	"time"

	"luavs/engine/ha/cluster"
)

// This file passes calls of vs:decide() between directors. They travel with the values, so that they never arrive first.

// decisionsPrefix begins the topic in which each director announces its calls.
const decisionsPrefix = "luavs decide/"

// announcementTTL is how long a director may be cut off without missing an announcement.
const announcementTTL = 30 * 24 * time.Hour

// AnnounceDecision tells the other directors that the values are ready to be acted on in a virtual server,
// whose name has no slash. In a cluster, it waits up to two seconds for etcd, which gets many changes in several batches,
// and in any order.
func (v *Values) AnnounceDecision(ctx context.Context, service, director string) {
	v.mu.Lock()
	records, topic, inCluster := v.records, v.topic, v.inCluster
	v.mu.Unlock()
	if topic == "" {
		return
	}
	if inCluster {
		records.Sync(ctx)
	}
	now := strconv.AppendInt(nil, time.Now().UnixMicro(), 10)
	records.Put(cluster.Key{Topic: decisionsPrefix + topic, Name: service + "/" + director}, now, announcementTTL)
}

// WatchDecisions has f called with the virtual server of each announcement of another director, until stop is called.
// It must not block.
func (v *Values) WatchDecisions(f func(service string)) (stop func()) {
	v.decisionWatchers.Store(&f, true)
	return func() { v.decisionWatchers.Delete(&f) }
}

// Stamp returns a number that changes whenever any director writes a value. It is zero if that is not replicated.
func (v *Values) Stamp(name string) int64 {
	v.mu.Lock()
	defer v.mu.Unlock()
	key, isShared := v.sharedKey(name)
	if !isShared {
		return 0
	}
	record, _ := v.records.Get(key)
	return record.Stamp
}

// deliverDecisions calls the watchers for the announcements among changed keys, whose values must have been applied.
func deliverDecisions(g *cluster.Group, changed []cluster.Key, valuesByTopic map[string]*Values) {
	for _, key := range changed {
		topic, isAnnouncement := strings.CutPrefix(key.Topic, decisionsPrefix)
		values := valuesByTopic[topic]
		service, director, _ := strings.Cut(key.Name, "/")
		if !isAnnouncement || values == nil || director == g.Name {
			continue
		}
		record, _ := g.Values.Get(key)
		hasExpired := record.Value == nil
		if hasExpired {
			continue
		}
		for f := range values.decisionWatchers.Range {
			(*f.(*func(string)))(service)
		}
	}
}
