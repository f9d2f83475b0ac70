package cluster_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
)

// readFixture decodes a saved state of an earlier release. Such a file never changes.
func (c *testCluster) readFixture(name string, into any) {
	c.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		c.Fatal(err)
	}
	if err := json.Unmarshal(text, into); err != nil {
		c.Fatal(err)
	}
}

// In the fixture, lb1 has deleted an override that lb2 still has, and lb2 has given another.
func TestPeersContinueFromTheSavedStateOfAnEarlierRelease(t *testing.T) {
	withPeers(t, func(c *testCluster) {
		c.readFixture("peers-0.5.0.json", &c.saved)

		lb1, lb2 := c.joinTwo()

		c.expect("saved states", len(c.saved), 2)
		for _, d := range []*director{lb1, lb2} {
			resumed, _ := d.Overrides.Get(cluster.Key{Topic: "web", Name: "resumed"})
			c.expect("deleted override on "+d.Name, string(resumed.Value), "")
			given, _ := d.Overrides.Get(cluster.Key{Topic: "web", Name: "new"})
			c.expect("author of the new override on "+d.Name, given.By, "lb2")
		}
	})
}

func TestAPeerStaysStoppedInTheSavedStateOfAnEarlierRelease(t *testing.T) {
	withPeers(t, func(c *testCluster) {
		var saved savedState
		c.readFixture("stopped-peer-0.5.0.json", &saved)
		c.saved[addrOf(1)] = &saved

		lb1 := c.start(1)

		c.expect("peers", len(lb1.Status().Peers), 1)
		c.expect("peer", lb1.peerState(), cluster.PeerStopped)
	})
}

func TestAPeerIsReportedWhenItComesAndGoes(t *testing.T) {
	withPeers(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		c.expect("directors", lb2.Status().Directors, []cluster.Director{{Name: "lb1"}, {Name: "lb2"}})
		c.expect("address", lb2.Status().Listen, c.spec.Peers[1])
		c.expectLogged(lb2, "peer joined", 1)

		c.cut(lb1)
		c.expect("peer that is cut off", lb2.peerState(), cluster.PeerUnreachable)
		c.expectLogged(lb2, "lb1 at 10.0.0.2:8849 cannot be reached", 1)

		c.reconnect(lb1)
		lb1.stop()
		propagate()
		c.expectLogged(lb2, "peer stopped", 1)

		lb2.stop()
		c.expect("stopped peer after a restart", c.start(2).peerState(), cluster.PeerStopped)
	})
}

func TestAPeerFollowsItsSecretFile(t *testing.T) {
	withPeers(t, func(c *testCluster) {
		c.join(1)
		c.spec.SecretFile += "2"
		lb2 := c.join(2)
		c.expectProblems(lb2, "cannot listen for its peers: secret_file")
		c.expect("drain", lb2.drainProgress().Unknown, "[lb2 does not listen for its peers]")

		c.writeSecret("y")
		time.Sleep(lease)
		c.expect("peer with another secret", lb2.peerState(), cluster.PeerRejects)

		c.writeSecret("x")
		time.Sleep(lease)
		c.expect("peer with the same secret", lb2.peerState(), cluster.PeerAgrees)
		c.expectLogged(lb2, "cannot listen for peers", 1)
	})
}

func TestRecordsFromEtcdAreOfferedToPeers(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1 := c.join(1)
		put(lb1.Overrides, 0, "1")
		propagate()
		c.expect("elects with etcd", lb1.Elects(), true)

		c.usePeers()
		lb1.Declare(c.Context(), new(c.spec))

		c.expect("override on the peer", valueOf(c.join(2).Overrides, 0), "1")
		c.expect("elects with peers", lb1.Elects(), false)
	})
}

func TestAPeerCountsAndSavesItsOwnChanges(t *testing.T) {
	withPeers(t, func(c *testCluster) {
		lb1 := c.join(1)
		c.expect("versions are saved at first", c.saved[lb1.addr].Recall()["seen"] != nil, false)

		put(lb1.Overrides, 0, "1")
		propagate()

		c.expect("versions are saved after a change", c.saved[lb1.addr].Recall()["seen"] != nil, true)
		c.expect("writes", lb1.Status().Writes, 1)
	})
}
