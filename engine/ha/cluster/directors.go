package cluster

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"luavs/engine/ha/etcd"
	"luavs/engine/model/history"
	"luavs/internal/textfmt"
)

// presence is what a director knows of itself and the others while it has a lease.
type presence struct {
	// The lease is certain to last until leasedUntil.
	lease       etcd.Lease
	leasedUntil time.Time

	// joined is the revision that created this director's key, or 0 before that. announced is the key's value.
	joined    int64
	announced []byte

	// directors has the keys below directors/. names has their names in order, once this director has joined.
	directors map[string]director
	names     []string

	// leaders has the keys below leaders/, by job.
	leaders map[string]etcd.Entry
	reports drainReports
	roster  roster
	runList
}

// A director is the value of a key in directors/.
type director struct {
	Version   string `json:"version"`
	Observers int    `json:"observers"`
	DownIf    int    `json:"down_if"`
	Abstains  bool   `json:"abstains,omitempty"`
	Outvoted  bool   `json:"outvoted,omitempty"`

	// VIPs is empty if the director declares none, and nil if it does not say.
	VIPs map[string]VIPState `json:"vips,omitzero"`

	// BallotKeys has its ballot key, sealed with the PublicKey of each other director.
	PublicKey  []byte            `json:"public_key,omitempty"`
	BallotKeys map[string][]byte `json:"ballot_keys,omitempty"`

	// Greets is the latest revision at which it has seen a director join.
	Greets int64 `json:"greets"`

	// joined is the revision that created its key.
	joined int64

	// ballotKey is its own key, and sealedKey is that of this process, sealed for it.
	ballotKey ballotKey
	sealedKey []byte
}

// isValidName reports whether the name of a director, which comes from etcd, is safe to display.
func isValidName(name string) bool { return name == textfmt.OneLine(name) }

func (g *Group) directorPath() string { return "directors/" + g.Name }

func (p *presence) hasJoined() bool { return p.joined != 0 }

func (p *presence) isPresent(name string) bool {
	_, hasKey := p.directors[name]
	return hasKey
}

// isConnected reports whether the lease is certain to hold. It reads the clock, because a process that was suspended
// learns late that its timers are due.
func (g *Group) isConnected() bool { return g.spec != nil && time.Now().Before(g.leasedUntil) }

func (g *Group) isMember() bool { return g.hasJoined() && g.isConnected() }

// isHeard reports whether a director is known to run, because it has seen this one join. Its key alone proves nothing:
// when etcd comes back, it revives all leases with their old votes.
func (g *Group) isHeard(name string) bool {
	return name == g.Name || g.directors[name].Greets >= g.joined
}

// isNameTaken reports whether the key of this director belongs to another process.
func (g *Group) isNameTaken() bool { return !g.hasJoined() && g.directors[g.Name].joined != 0 }

// leave forgets all that holds only with a lease.
func (g *Group) leave() {
	if g.hasJoined() {
		g.withdrawAll()
	}
	g.presence = presence{}
	g.ballots = nil
	g.updateTerms()
}

// readDirector takes in a key below directors/. This director has joined when it reads its own key on its own lease.
func (g *Group) readDirector(name string, e etcd.Entry) {
	d := director{joined: e.Created}
	err := json.Unmarshal(e.Value, &d)
	if err != nil || !isValidName(name) {
		delete(g.directors, name)
		delete(g.ballots, name)
		return
	}
	g.exchangeKeys(name, &d)
	g.directors[name] = d

	isOwnKey := name == g.Name && g.lease != 0 && e.Lease == g.lease
	if isOwnKey && !g.hasJoined() {
		g.joined = e.Created
		g.failure = ""
	}
}

// writeDirector creates or updates the key of this director. It never overwrites that of another process.
func (g *Group) writeDirector(b *batch) {
	value := encode(g.ownDirector())
	if bytes.Equal(value, g.announced) || g.isNameTaken() {
		return
	}
	w := etcd.Write{Key: g.directorPath(), Value: value, Lease: g.lease}
	if !g.hasJoined() {
		w.If = ifAbsent()
	}
	b.add(w, func(isDone bool, _ int64) {
		if isDone {
			g.announced = value
		}
	})
}

func (g *Group) ownDirector() director {
	d := director{
		Version:    g.Version,
		Observers:  g.spec.Observers,
		DownIf:     g.spec.DownIf,
		Abstains:   g.abstains,
		Outvoted:   g.isOutvoted,
		VIPs:       g.vips,
		PublicKey:  g.keyring.public(),
		BallotKeys: map[string][]byte{},
	}
	for name, other := range g.directors {
		d.Greets = max(d.Greets, other.joined)
		if other.sealedKey != nil {
			d.BallotKeys[name] = other.sealedKey
		}
	}
	return d
}

// updateRoster acts on changes of the directors.
func (g *Group) updateRoster() {
	if !g.hasJoined() {
		return
	}
	names := slices.Sorted(maps.Keys(g.directors))
	g.reportChanges(g.names, names)
	g.names = names
	g.updateKnownDirectors()

	next := g.newRoster()
	if !slices.Equal(next, g.roster) {
		g.roster = next
		g.recountAll()
	}
}

func (g *Group) newRoster() roster {
	var r roster
	for _, name := range g.names {
		d := g.directors[name]
		if d.Abstains {
			continue
		}
		r = append(r, observer{
			name:      name,
			seed:      Hash(name),
			isHeard:   g.isHeard(name),
			ballotKey: d.ballotKey,
		})
	}
	return r
}

// reportChanges logs which directors have joined or left. Those that were present before this one have not joined.
func (g *Group) reportChanges(before, after []string) {
	for _, name := range after {
		wasHereFirst := before == nil && name != g.Name
		if !wasHereFirst && !slices.Contains(before, name) {
			g.Log.Info("director joined", "director", name, "directors", len(after))
			g.note(name, history.Joined, "")
		}
	}
	for _, name := range before {
		if !slices.Contains(after, name) {
			g.Log.Warn("director left; others take over its checks", "director", name, "directors", len(after))
			g.note(name, history.Left, "")
		}
	}
}
