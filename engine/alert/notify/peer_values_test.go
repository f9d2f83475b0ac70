package notify

import (
	"bytes"
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
)

// A peersFixture is what a pair of an earlier version has written. The master lb1 has reported an outage of shop, has
// resolved one of blog, and asks for the relay of a finding. The backup lb2 has published an unreported problem. Never
// change the file; add another.
type peersFixture struct {
	Topic          string
	Shared, Stored map[string]json.RawMessage
}

func readPeersFixture(t *testing.T) (f peersFixture) {
	text, err := os.ReadFile("testdata/peers-0.6.0.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &f); err != nil {
		t.Fatal(err)
	}
	return f
}

// restore gives a director the values of the fixture.
func (f peersFixture) restore(r *rig) {
	for name, value := range f.Shared {
		r.bench.Host.Candidate.Group.Values.Put(cluster.Key{Topic: f.Topic, Name: name}, value, peerValueTTL)
	}
	for key, value := range f.Stored {
		wantError(r.t, r.notifier.saveJSON(key, value), "")
	}
}

func TestEachFieldThatAnEarlierVersionHasPostedIsRead(t *testing.T) {
	for name, value := range readPeersFixture(t).Shared {
		decoder := json.NewDecoder(bytes.NewReader(value))
		decoder.DisallowUnknownFields()
		if strings.HasPrefix(name, "receipts/") {
			wantError(t, decoder.Decode(&notificationLog{}), "")
		} else {
			wantError(t, decoder.Decode(&peerState{}), "")
		}
	}
}

func TestABackupFinishesTheWorkOfAMasterOfAnEarlierVersion(t *testing.T) {
	withPeers(t, 2, "", func(s *site) {
		readPeersFixture(t).restore(s.lb[0])
		s.running = s.lb[1:]
		// The fixture has a state of lb2, which must arrive there before lb2 writes the next one.
		time.Sleep(DefaultGather)

		s.elect(1)

		const retryAfter = 2 * time.Minute
		s.expect(retryAfter, "lb2 resolved service-affected")
		s.expect(promptly, "lb2 problem no-route")
	})
}

func TestAFileThatIsRenamedDuringAnUpgradeResolvesItsAlerts(t *testing.T) {
	withPeers(t, 2, "", func(s *site) {
		s.lb[0].bench.Host.Name = "new.lua"
		s.lb[0].reload()
		readPeersFixture(t).restore(s.lb[0])
		s.running = s.lb[:1]

		s.lb[0].reload()

		s.expect(promptly, "lb1 resolved service-affected")
	})
}
