package compat

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/etcd"
	"luavs/engine/ha/etcdclient"
	"luavs/internal/testkit/etcdtest"
	"luavs/internal/testkit/servertest"
)

// A new director follows the orders, values and leaders that a release has left in etcd.
func TestEtcdKeysAreRead(t *testing.T) {
	servertest.Installed(t, "etcd-server")
	eachSite(t, "etcd.txt", func(t *testing.T, dir string) {
		cluster := startEtcd(t)
		cluster.restore(readLines(t, filepath.Join(dir, "etcd.txt")))
		policies := t.TempDir()
		// The value must come from etcd, not from the policy.
		policy := strings.Replace(read(t, filepath.Join(dir, "site.lua")), `store.set("weight", 7)`, "", 1)
		write(t, filepath.Join(policies, "site.lua"), policy)
		d := start(t, policies, t.TempDir(), cluster.flags("new")...)
		patterns := []string{
			`2 directors: new, old`, `old leads job`, `passes \S+ +up +\S+ +9 `,
			`drained .*new kernel`, `maintained .*new disk`, `by-hand 127.0.0.8:80 +up +\S+ +8 `,
		}
		for _, pattern := range patterns {
			d.untilPrints(pattern)
		}
		d.run("reload")
		d.untilPrints(`127.0.0.4:80 +up +\S+ +7 `)
	})
}

// In a rolling upgrade, directors of the last release find the keys and fields that they know.
func TestEtcdGetsTheSameKeys(t *testing.T) {
	servertest.Installed(t, "etcd-server")
	dir := lastReleaseDir()
	recordSiteOnce(t, dir)
	// The last release writes this field only for the one before it, and never reads it.
	isUnread := func(field string) bool { return strings.Contains(field, ".reports_drains ") }
	recorded := slices.DeleteFunc(etcdFields(t, readLines(t, filepath.Join(dir, "etcd.txt"))), isUnread)
	t.Run("from new orders", func(t *testing.T) {
		cluster := startEtcd(t)
		d := start(t, dir, t.TempDir(), cluster.flags("old")...)
		d.giveOrders()
		cluster.until(recorded)
		metrics := slices.DeleteFunc(families(d.run("status", "--metrics")), func(line string) bool {
			return !strings.HasPrefix(line, "luavs_share_")
		})
		stillThere(t, interfaceFile("metrics-share.txt"), metrics)
	})
	t.Run("from the saved state", func(t *testing.T) {
		cluster := startEtcd(t)
		start(t, dir, copiedState(t, dir), cluster.flags("old")...)
		cluster.until(recorded)
	})
}

// etcdFields returns a line for each value within the keys of a dump, with its place and its type.
func etcdFields(t *testing.T, dump []string) (all []string) {
	var add func(place string, value any)
	add = func(place string, value any) {
		all = append(all, fmt.Sprintf("%s %T", place, value))
		switch value := value.(type) {
		case map[string]any:
			for name, field := range value {
				add(place+"."+name, field)
			}
		case []any:
			for _, item := range value {
				add(place+"[]", item)
			}
		}
	}
	for _, line := range dump {
		key, text, _ := strings.Cut(line, "\t")
		var value any
		if err := json.Unmarshal([]byte(text), &value); err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		add(key, value)
	}
	return all
}

// An etcdCluster is a real etcd for one test.
type etcdCluster struct {
	t      *testing.T
	url    string
	client cluster.Store
}

func startEtcd(t *testing.T) *etcdCluster {
	c := &etcdCluster{t: t, url: etcdtest.Etcd(t, "http", "")}
	servertest.Await(t, func() (err error) {
		c.client, err = etcdclient.Dial(t.Context(), cluster.Connection{Endpoints: []string{c.url}, Prefix: "/luavs/"})
		return err
	})
	t.Cleanup(func() { c.client.Close() })
	return c
}

// flags returns the flags with which a daemon joins the cluster.
func (c *etcdCluster) flags(director string) []string {
	return []string{"--director", director, "--share", "etcd=" + c.url, "--share", "insecure=true"}
}

// dump returns a line for each key: its name, a tab and its value.
func (c *etcdCluster) dump() (lines []string) {
	entries, _, err := c.client.List(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	for _, e := range entries {
		lines = append(lines, e.Key+"\t"+string(e.Value))
	}
	return lines
}

var greets = regexp.MustCompile(`"greets":\d+`)

// restore writes the keys of a dump. Its director greets all that will join, as a running one would; otherwise
// they would ignore its votes.
func (c *etcdCluster) restore(dump []string) {
	var writes []etcd.Write
	for _, line := range dump {
		key, value, _ := strings.Cut(greets.ReplaceAllString(line, `"greets":1000000`), "\t")
		writes = append(writes, etcd.Write{Key: key, Value: []byte(value)})
	}
	if _, _, err := c.client.Write(c.t.Context(), writes); err != nil {
		c.t.Fatal(err)
	}
}

// until waits until the cluster has these lines of [etcdFields].
func (c *etcdCluster) until(fields []string) {
	c.t.Helper()
	servertest.Await(c.t, func() error {
		gone := missing(fields, etcdFields(c.t, c.dump()))
		return servertest.Want(len(gone) == 0, "etcd lacks what the release wrote:\n%s", strings.Join(gone, "\n"))
	})
}
