package keepalived

import (
	"slices"
	"strconv"

	"luavs/luaapi/importer/emit"
)

const maxTrackWeight = 253

// A track is a line of track_script or the like.
type track struct {
	trackerName
	line    *entry
	tracker *tracker // nil for an interface
	weight  int
	reverse bool
}

func (t track) isSame(o track) bool { return t.trackerName == o.trackerName }

// setWeight reads the words "weight N [reverse|noreverse]". It keeps what they do not set.
func (t *track) setWeight(words []string) {
	if len(words) < 2 {
		return
	}
	if n, err := strconv.Atoi(words[1]); err == nil && max(n, -n) <= maxTrackWeight+1 {
		t.weight = n
	}
	if t.kind != trackFile { // where -254 means a fault
		t.weight = min(max(t.weight, -maxTrackWeight), maxTrackWeight)
	}
	if len(words) > 2 && slices.Contains([]string{"reverse", "noreverse"}, words[2]) {
		t.reverse = words[2] == "reverse"
	}
}

// readTracks returns what an instance or a group tracks.
func (all trackers) readTracks(s section, notes *emit.Remarks) (tracks []track) {
	for _, kind := range []trackKind{trackScript, trackProcess, trackFile, trackInterface} {
		for _, e := range s.list(string(kind)) {
			t := track{trackerName: trackerName{kind, e.value(0)}, line: e}
			t.tracker = all[t.trackerName]
			ignored, level := "", emit.Changed
			hasWeight := e.value(1) == "weight" && e.value(2) != ""
			switch {
			case t.tracker == nil && kind != trackInterface:
				ignored = "nothing above defines it"
			case len(e.words) > 1 && !hasWeight:
				ignored = "only weight and a number may follow the name"
			case slices.ContainsFunc(tracks, t.isSame):
				ignored, level = "it is tracked already", emit.Explained
			}
			if ignored != "" {
				notes.Note(e.at, level, "%s %s: keepalived ignores it, because %s", kind, e.text, ignored)
				continue
			}
			if kind == trackFile {
				t.weight = 1
			}
			if t.tracker != nil {
				t.setWeight(t.tracker.line("weight").words)
			}
			t.setWeight(e.words[1:])
			tracks = append(tracks, t)
		}
	}
	return tracks
}

// settleTracks leaves the tracks that are in effect, with those of the group and those that keepalived implies.
func (in *instance) settleTracks() {
	own := in.tracks
	in.tracks = nil
	for _, t := range own {
		if t, counts := in.inEffect(t); counts {
			in.tracks = append(in.tracks, t)
		}
	}
	if in.group != nil {
		hasOwner := slices.ContainsFunc(in.group.members, func(m *instance) bool { return m.priority == ownerPriority })
		for _, t := range in.group.tracks {
			if hasOwner {
				t.weight = 0
			}
			in.addTrack(t)
		}
	}
	devices := in.routedDevices()
	if !in.has("dont_track_primary") {
		devices = append(devices, in.device)
	}
	for _, device := range devices {
		if device != "" && !in.hasAddressOn(device) { // vrrp watches the interfaces of its addresses
			in.addTrack(track{trackerName: trackerName{trackInterface, device}, line: in.head})
		}
	}
	in.noteUntrackedAddresses()
	for _, t := range in.tracks {
		if t.tracker != nil {
			t.tracker.isUsed = true
		}
	}
}

// addTrack adds a track. It replaces the same one with a weight, and yields to one without.
func (in *instance) addTrack(t track) {
	i := slices.IndexFunc(in.tracks, t.isSame)
	if i < 0 {
		in.tracks = append(in.tracks, t)
	} else if in.tracks[i].weight != 0 {
		in.tracks[i] = t
	}
}

// inEffect returns what keepalived makes of a track of the instance itself.
func (in *instance) inEffect(t track) (_ track, counts bool) {
	ignore := func(why string) (track, bool) {
		in.notes.Note(t.line.at, emit.LeftOut, "%s %s: keepalived ignores it, because %s", t.kind, t.line.text, why)
		return t, false
	}
	isOwner, isTied := in.priority == ownerPriority, in.group != nil && !in.group.sharesWeights()
	groupAllowsWeight := !isTied || t.kind == trackProcess
	switch {
	case t.kind == trackInterface && t.name == in.device:
		return ignore("it is the interface of the instance")
	case t.weight == 0, !isOwner && groupAllowsWeight:
	case t.kind == trackInterface && isTied, t.kind == trackFile && t.weight == 1:
		t.weight = 0
	case isOwner:
		return ignore("weights do not apply to priority 255")
	default:
		return ignore("it has a weight, and the sync group lacks sync_group_tracking_weight")
	}
	return t, true
}

// noteUntrackedAddresses asks for a decision where no_track keeps a director master whose interface is down.
// The instance's own interface depends on dont_track_primary instead.
func (in *instance) noteUntrackedAddresses() {
	for _, a := range in.addresses {
		if a.untracked && a.device != in.device && !in.faultsWithout(a.device) {
			in.decide(a.line, "while "+a.device+" is down, LuaVS gives up the other addresses too; remove no_track, or give this one its own vrrp")
		}
	}
}

// faultsWithout reports whether an address, a route, a rule or track_interface makes keepalived need an interface.
func (in *instance) faultsWithout(device string) bool {
	byAddress := func(a virtualAddress) bool { return a.device == device && !a.untracked }
	byTrack := func(t track) bool { return t.kind == trackInterface && t.name == device && t.weight == 0 && !t.reverse }
	return slices.ContainsFunc(in.addresses, byAddress) || slices.ContainsFunc(in.tracks, byTrack) || slices.Contains(in.routedDevices(), device)
}

func (in *instance) weightedTracks() []track {
	return slices.DeleteFunc(slices.Clone(in.tracks), func(t track) bool { return t.weight == 0 })
}

// hasWeightsOf reports whether two instances always add the same to their priorities.
func (in *instance) hasWeightsOf(other *instance) bool {
	own, others := in.weightedTracks(), other.weightedTracks()
	isMissing := func(t track) bool {
		return !slices.ContainsFunc(others, func(o track) bool { return t.isSame(o) && t.weight == o.weight && t.reverse == o.reverse })
	}
	return len(own) == len(others) && !slices.ContainsFunc(own, isMissing)
}

// noteIdleWeights reports the weights that need preemption to move the addresses. A file can also cause a fault, which
// needs none.
func (in *instance) noteIdleWeights() {
	if in.preempts() {
		return
	}
	for _, t := range in.weightedTracks() {
		if t.kind != trackFile {
			in.notes.Note(t.line.at, emit.Changed, "%s %s: with nopreempt, its weight moves no VIP unless the peer preempts, "+
				"as in keepalived; add prefer = true on all directors, or remove the weight", t.kind, t.name)
		}
	}
}

func (c *converter) trackFields(in *instance) (f emit.Fields) {
	in.noteIdleWeights()

	// The members of a group add up their weights, so only the first one has them.
	follows := in.group != nil && in.group.members[0] != in
	if follows && !in.hasWeightsOf(in.group.members[0]) {
		in.decide(in.head, "the members of a group share their weights, and these differ; track them in the vrrp_sync_group")
	}
	var items emit.Fields
	canFault := false
	for _, t := range in.tracks {
		if follows && t.weight != 0 {
			continue
		}
		if item := c.trackItem(t); item != nil {
			items = append(items, item.String())
			canFault = canFault || t.weight == 0 || t.kind == trackFile
		}
	}
	if len(items) > 0 {
		f.Code("track", items)
	}
	if canFault {
		f.Code("strict_track", true)
	}
	isRouted := slices.Contains(in.routedDevices(), in.device) // then keepalived tracks it for the route
	if in.has("dont_track_primary") && in.hasAddressOn(in.device) && !isRouted {
		f.Code("track_link", false)
	}
	return f
}

// trackItem returns an item of the field track, or nil if there is nothing to check.
func (c *converter) trackItem(t track) emit.Fields {
	if t.tracker != nil {
		c.declare(t.tracker)
	}
	check := ""
	switch t.kind {
	case trackInterface:
		f := emit.Texts(t.name)
		f.Duration("every", pollEvery)
		check = "check.interface " + f.String()
	case trackFile:
		check = c.trackedFile(t)
		t.weight, t.reverse = 0, t.reverse && t.weight == 0 // the check has them
	default:
		check = t.tracker.local
	}
	if check == "" {
		return nil
	}
	item := emit.Fields{check}
	if t.tracker != nil {
		item.Text("name", t.name)
	}
	item.Number("weight", t.weight)
	if t.reverse {
		item.Code("reverse", true)
	}
	if t.tracker != nil && t.tracker.isOptional {
		item.Code("optional", true)
	}
	return item
}

func (c *converter) trackedFile(t track) string {
	lines := t.tracker.all("file")
	if len(lines) == 0 {
		c.p.Note(t.line.at, emit.LeftOut, "%s %s: keepalived ignores it, because it names no file", t.kind, t.line.text)
		return ""
	}
	path := lines[0].value(1)
	var f emit.Fields
	f.Text("path", path)
	f.Text("want", "number")
	f.Code("weight", t.weight)
	if t.reverse && t.weight != 0 {
		f.Code("reverse", true)
	}
	return "check.file " + f.String()
}
