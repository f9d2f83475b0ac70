package compat

import (
	"net/netip"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"luavs/engine/ha/cluster"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// Since 0.5.0, two directors can share commands without etcd. A release records the state directories of such a pair,
// whose second director stopped before the first one ended a drain and set a weight.

// pairSite is the policy of both directors.
const pairSite = `
virtual_server "10.0.0.1:80" {
  name = "web",
  real_server "127.0.0.1:80" { name = "resumed" },
  real_server "127.0.0.2:80" { name = "maintained" },
  real_server "127.0.0.3:80" { name = "weighted" },
}
`

// recordedSecond is the address of the second director in the record. The first one has saved it with the time at which
// that director stopped.
var recordedSecond = netip.MustParseAddrPort("127.0.0.2:8849")

// The directors of a pair merge what each has saved: the later commands reach the second, whose drain does not return.
func TestAPairGoesOn(t *testing.T) {
	eachPair(t, func(t *testing.T, p pair) {
		peers := p.flags(servertest.Port(t), servertest.Port(t))

		second := start(t, p.dir, copiedState(t, filepath.Join(p.dir, "second")), peers...)
		second.until(`"why": "new kernel"`)
		first := start(t, p.dir, copiedState(t, filepath.Join(p.dir, "first")), peers...)

		for _, d := range []*runningDaemon{second, first} {
			d.untilMerged()
			if value := d.run("eval", "--json", `store.get "colour"`); strings.TrimSpace(value) != `["blue"]` {
				t.Errorf("got the stored value %s, want blue", value)
			}
		}
	})
}

// A peer that has stopped cleanly is not taken for one that has crashed.
func TestAPeerStaysStopped(t *testing.T) {
	eachPair(t, func(t *testing.T, p pair) {
		peers := p.flags(servertest.Port(t), recordedSecond)

		first := start(t, p.dir, copiedState(t, filepath.Join(p.dir, "first")), peers...)

		first.untilPeerIs(cluster.PeerStopped)
	})
}

var pairRecorded sync.Once

// A pair is the record of two directors.
type pair struct {
	dir        string
	secretFile string
}

// eachPair runs a test with the pair of each release that has one.
func eachPair(t *testing.T, test func(*testing.T, pair)) {
	eachRelease(t, "pair", func(t *testing.T, dir string) {
		p := pair{dir: filepath.Join(dir, "pair"), secretFile: filepath.Join(t.TempDir(), "secret")}
		const secretLength = 32
		checktest.Write(t, p.secretFile, []byte(strings.Repeat("x", secretLength)))
		if *recording {
			pairRecorded.Do(func() { p.record(t) })
		}
		test(t, p)
	})
}

// flags returns the flags with which daemons form a pair. Each takes the first address that is free.
func (p pair) flags(one, other netip.AddrPort) []string {
	return []string{"--share", "peers=" + one.String() + "," + other.String(), "--share", "secret_file=" + p.secretFile}
}

// record runs the present daemon twice, and records both state directories.
func (p pair) record(t *testing.T) {
	write(t, filepath.Join(p.dir, "site.lua"), pairSite)
	peers := p.flags(servertest.Port(t), recordedSecond)
	firstState, secondState := t.TempDir(), t.TempDir()
	first := start(t, p.dir, firstState, append(peers, "--director", "first")...)
	first.until(`"name": "resumed"`)
	second := start(t, p.dir, secondState, append(peers, "--director", "second")...)
	second.until(`"name": "resumed"`)

	second.run("drain", "--why", "new kernel", "resumed")
	second.run("maintenance", "--why", "new disk", "maintained")
	second.untilPeerIs(cluster.PeerAgrees)
	second.stop()

	first.untilPeerIs(cluster.PeerStopped)
	first.run("resume", "resumed")
	first.run("weight", "weighted", "9")
	first.run("eval", `store.set("colour", "blue")`)
	first.stop()

	recordState(t, firstState, filepath.Join(p.dir, "first"))
	recordState(t, secondState, filepath.Join(p.dir, "second"))
}

// untilMerged waits until the daemon has the commands of both recorded directors.
func (d *runningDaemon) untilMerged() {
	d.t.Helper()
	d.untilPeerIs(cluster.PeerAgrees)
	servertest.Await(d.t, func() error {
		servers := d.servers()
		resumed, maintained, weighted := servers["127.0.0.1:80"], servers["127.0.0.2:80"], servers["127.0.0.3:80"]
		isMerged := resumed.AdminState == nil && maintained.AdminState != nil && weighted.Weight == 9
		return servertest.Want(isMerged, "want no drain, a maintenance and the weight 9, got %+v", servers)
	})
}

// untilPeerIs waits until the daemon runs the policy of a pair, and its only peer is in a state.
func (d *runningDaemon) untilPeerIs(want cluster.PeerState) {
	d.t.Helper()
	d.until(`"name": "resumed"`)
	servertest.Await(d.t, func() error {
		peers := d.status().Share.Peers
		isInState := len(peers) == 1 && peers[0].State == want
		return servertest.Want(isInState, "want one peer in the state %s, got %+v", want, peers)
	})
}
