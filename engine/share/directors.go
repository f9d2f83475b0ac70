package share

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"luavs/checks"
	"luavs/engine/journal"
	"luavs/engine/share/etcd"
)

// presence is what a director knows of itself and the others while it has a lease.
type presence struct {
	lease     etcd.Lease
	until     time.Time // the lease is certain to last so long
	joined    int64     // the revision that created its key; 0: none has yet
	announced []byte    // the value of that key

	directors map[string]director
	names     []string // of directors, sorted
	leaders   map[string]etcd.Entry
	reports   drainReports
	roster    roster
	runList
	isMixed bool // a director runs 0.2.0
}

// A director is the value of a key in directors/.
type director struct {
	Version   string `json:"version"`
	Observers int    `json:"observers"`
	DownIf    int    `json:"down_if"`
	Abstains  bool   `json:"abstains,omitempty"`
	Outvoted  bool   `json:"outvoted,omitempty"`

	ReportsDrains bool `json:"reports_drains,omitempty"` // 0.2.0 does not

	PublicKey  []byte            `json:"public_key,omitempty"`
	BallotKeys map[string][]byte `json:"ballot_keys,omitempty"` // its key, sealed for each other director

	// Greets is the revision at which the last director joined that it has seen. When etcd comes back, it
	// revives all leases with their old votes; only a director that has seen this one join is known to run.
	Greets int64 `json:"greets"`

	joined    int64
	ballotKey ballotKey
	sealedKey []byte // the ballot key of this process, for it
}

func (g *Group) key() string { return "directors/" + g.Name }

// isConnected asks the clock, because a process that was stopped learns late that its timers are due.
func (g *Group) isConnected() bool { return g.spec != nil && time.Now().Before(g.until) }

func (g *Group) isMember() bool { return g.joined != 0 && g.isConnected() }

// leave forgets all that holds only with a lease.
func (g *Group) leave() {
	if g.joined != 0 {
		g.withdrawAll()
	}
	g.presence, g.ballots = presence{}, nil
	g.updateTerms()
}

func (g *Group) readDirector(name string, e etcd.Entry) {
	d := director{joined: e.Created}
	if json.Unmarshal(e.Value, &d) != nil || name != checks.OneLine(name) {
		delete(g.directors, name)
		delete(g.ballots, name)
		return
	}
	g.exchangeKeys(name, &d)
	g.directors[name] = d
	if name == g.Name && e.Lease == g.lease && g.lease != 0 && g.joined == 0 {
		g.joined, g.failure = e.Created, ""
	}
}

func (g *Group) writeDirector(b *batch) {
	d := director{Version: g.Version, Observers: g.spec.Observers, DownIf: g.spec.DownIf, Abstains: g.abstains, Outvoted: g.outvoted}
	d.ReportsDrains = true
	d.PublicKey, d.BallotKeys = g.keyring.public(), map[string][]byte{}
	for name, other := range g.directors {
		d.Greets = max(d.Greets, other.joined)
		if other.sealedKey != nil {
			d.BallotKeys[name] = other.sealedKey
		}
	}
	w := etcd.Write{Key: g.key(), Value: encode(d), Lease: g.lease}
	if g.joined == 0 {
		w.If = ifAbsent()
	}
	if !bytes.Equal(w.Value, g.announced) && !g.isNameTaken() {
		b.add(w, func(done bool, _ int64) {
			if done {
				g.announced = w.Value
			}
		})
	}
}

func (g *Group) isNameTaken() bool { return g.joined == 0 && g.directors[g.Name].joined != 0 }

// updateRoster acts on changes of the directors.
func (g *Group) updateRoster() {
	if g.joined == 0 {
		return
	}
	names := slices.Sorted(maps.Keys(g.directors))
	g.tellChanges(names)
	g.updatePeers()
	var next roster
	isMixed := false
	for _, name := range names {
		d := g.directors[name]
		o := observer{name: name, seed: Hash(name), heard: d.Greets >= g.joined || name == g.Name, ballotKey: d.ballotKey, keyless: d.PublicKey == nil}
		isMixed = isMixed || o.keyless
		if !d.Abstains {
			next = append(next, o)
		}
	}
	if isMixed != g.isMixed {
		g.isMixed = isMixed
		for i := range g.buckets {
			g.buckets[i].unsent = true
		}
	}
	g.names = names
	if !slices.Equal(next, g.roster) {
		g.roster = next
		g.recountAll()
	}
}

func (g *Group) tellChanges(names []string) {
	for _, name := range names {
		if !slices.Contains(g.names, name) && (g.names != nil || name == g.Name) {
			g.Log.Info("director joined", "director", name, "directors", len(names))
			g.note(name, journal.Joined, "")
		}
	}
	for _, name := range g.names {
		if !slices.Contains(names, name) {
			g.Log.Warn("director left; others take over its checks", "director", name, "directors", len(names))
			g.note(name, journal.Left, "")
		}
	}
}
