package policy

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/engine/config"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/internal/undo"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
)

// The field track of a vrrp or an announce lists health checks of the director itself, such as whether HAProxy is
// running. As in keepalived, an item with a weight changes the VRRP priority, and an item without one makes the
// director ineligible to hold the VIP when it fails.

// maxTracks limits the items in one field track.
const maxTracks = 64

// A trackCollector reads the field track of each VIP. It is part of the [draft].
type trackCollector struct {
	loadEnv
	checks *checkCollector

	// declared holds the items of all VIPs, in the form that the engine takes.
	declared []config.Track

	// ids has an entry for each check that has been validated for tracking. For a check from check.lua {...}, the value
	// is the ID that [trackCollector.checkID] has given it, and otherwise it is empty.
	ids map[*checkObject]string
}

// A trackItem is an item of the field track.
type trackItem struct {
	check *checkObject

	// name is empty until [nameTrackItems] has run, unless the policy has set it.
	name string

	// hasDefaultName is true if the name is from [nameTrackItems].
	hasDefaultName bool

	// weight is the change of the VRRP priority; see [config.Track].
	weight int

	// reverse is true if the item counts as down while its check is up.
	reverse bool
}

// isAnnounce reports whether a VIP was declared with announce, and so has no VRRP router ID and no priority.
func isAnnounce(vip vrrp.Spec) bool { return vip.ID == 0 }

// readField reads the field track of a VIP, and declares its checks. It returns the function for [vrrp.Spec.Track],
// which reports their current states, or nil if there are none.
func (tc *trackCollector) readField(f *args.Fields, vip vrrp.Spec) func() []vrrp.Tracked {
	items := tc.readItems(f, vip)
	if len(items) > maxTracks {
		f.Mistake("track", "want at most %d items, got %d", maxTracks, len(items))
		return nil
	}
	if len(items) == 0 {
		return nil
	}
	nameTrackItems(f, items)

	var states []*config.TrackState
	for _, item := range items {
		track := tc.newTrack(item, vip)
		if track.WeightAdvised && isAnnounce(vip) {
			f.Mistake("track",
				"announce has no priority to add the number in a file to; "+
					"with weight = 0 in check.file, any number but 0 fails")
		}
		if err := tc.rt.Limits.Servers.Take(len(track.Server.Checks)); err != nil {
			f.Mistake("track", "%v", err)
			return nil
		}
		tc.inheritState(track, vip)
		tc.declared = append(tc.declared, track)
		states = append(states, track.State)
	}

	return func() []vrrp.Tracked {
		current := make([]vrrp.Tracked, len(states))
		for i, state := range states {
			current[i] = state.Get()
		}
		return current
	}
}

// weightHint returns a hint if a vrrp tracks a weight but never preempts, or "". It leaves out the weight from a file,
// which can also make the director ineligible.
func (tc *trackCollector) weightHint(vip vrrp.Spec) string {
	hasWeight := func(t config.Track) bool { return t.Of == vip.String() && t.Weight != 0 }
	neverPreempts := vip.Priority != 0 && vip.Prefer == vrrp.Preference{}
	if !neverPreempts || !slices.ContainsFunc(tc.declared, hasWeight) {
		return ""
	}
	return "with priority and no prefer, a tracked weight moves no VIP unless the peer preempts; " +
		"set prefer = true on all directors, or remove the weight, so that a failure makes this director ineligible"
}

// inheritState starts a track from its state before an upgrade. Its initial state could cause a failover.
func (tc *trackCollector) inheritState(track config.Track, vip vrrp.Spec) {
	if tc.rt.vips == nil {
		return
	}
	for _, had := range tc.rt.vips.InheritedTracks(vip.Name) {
		if had.Name == track.Server.Name {
			had.WeightAdvised = track.WeightAdvised
			track.State.Set(had)
		}
	}
}

// readItems returns the valid items of the field track. The field is one check, or a list of checks and of the
// tables that [trackCollector.readItem] reads.
func (tc *trackCollector) readItems(f *args.Fields, vip vrrp.Spec) []trackItem {
	v := f.Value("track")
	if v == lua.LNil {
		return nil
	}
	if c, isCheck := tc.rt.objects.checks.Value(v); isCheck {
		return []trackItem{{check: c}}
	}
	if v.Type() != lua.LTTable {
		f.Mistake("track", `want a check such as check.process "haproxy", or a list of them, got %s`, args.Show(v))
		return nil
	}

	list := f.Sub("track")
	for _, field := range []string{"weight", "name"} {
		if list.Has(field) {
			list.Mistake(field,
				`belongs to one item, which needs its own braces: track = { { check.process "haproxy", %s = ... } }`,
				field)
		}
	}

	var items []trackItem
	for i, v := range list.List() {
		c, isCheck := tc.rt.objects.checks.Value(v)
		switch {
		case isCheck:
			items = append(items, trackItem{check: c})
		case v.Type() == lua.LTTable:
			item := tc.readItem(list.Item(i+1), vip)
			if item.check != nil {
				items = append(items, item)
			}
		case v != lua.LNil:
			list.Mistake(strconv.Itoa(i+1), `want a check such as check.process "haproxy", got %s`, args.Show(v))
		}
	}
	return items
}

// readItem reads { CHECK, weight = ..., name = ... }. The result has no check if the table has none, or if the
// check is optional and its program is missing.
func (tc *trackCollector) readItem(f *args.Fields, vip vrrp.Spec) trackItem {
	item := trackItem{
		weight:  f.Int("weight", 0, -config.MaxTrackWeight, config.MaxTrackWeight),
		reverse: f.Bool("reverse", false),
	}
	if item.reverse {
		// As in keepalived, reverse also changes the sign. The weight thus applies in the same state of the check as
		// without reverse, but moves the priority the other way.
		item.weight = -item.weight
	}
	if f.Has("name") {
		item.name = readName(f, "check")
	}
	list := f.List()
	if len(list) == 1 {
		item.check, _ = tc.rt.objects.checks.Value(list[0])
	}

	switch {
	case item.check == nil:
		f.Mistake("",
			`want one check, as in { check.process "haproxy", weight = -20 }; check.all and check.any combine several`)
	case f.Has("weight") && isAnnounce(vip):
		f.Mistake("weight", "is only for vrrp: announce has no priority")
	case f.Has("weight") && item.check.advisesWeight():
		f.Mistake("weight", "the number in the file is the weight; to multiply it, set weight in check.file")
	case item.reverse && item.check.advisesWeight():
		f.Mistake("reverse", "the number in the file is the weight; to negate it, set reverse in check.file")
	}

	isOptional := f.Bool("optional", false)
	if isOptional && item.check.isAbsent() {
		tc.checks.omit(item.check, vip.String()+" does not track this optional check")
		return trackItem{}
	}
	return item
}

// nameTrackItems gives each unnamed item a unique name that is derived from its checks. It reports names that the
// policy has given to several items.
func nameTrackItems(f *args.Fields, items []trackItem) {
	taken := map[string]bool{}
	for _, item := range items {
		if item.name != "" && taken[item.name] {
			f.Mistake("track", "two items have the name %q", item.name)
		}
		taken[item.name] = true
	}

	for i := range items {
		item := &items[i]
		if item.name != "" {
			continue
		}
		var ids []string
		for _, c := range flattenChecks([]*checkObject{item.check}) {
			ids = append(ids, c.ID)
		}
		base := textfmt.OneLine(strings.Join(ids, ", "))
		item.name = base
		item.hasDefaultName = true
		for n := 2; taken[item.name]; n++ {
			item.name = fmt.Sprintf("%s #%d", base, n)
		}
		taken[item.name] = true
	}
}

// newTrack returns the engine's declaration of an item. Checks always run against a server, so the item gets a stand-in
// server with the address of the director itself.
func (tc *trackCollector) newTrack(item trackItem, vip vrrp.Spec) config.Track {
	tc.checks.markUsed(item.check)
	// The engine has no state for the stand-in. With isSnapshot and isMember, reading its fields looks nothing up.
	director := &realServer{
		rt:         tc.rt,
		name:       item.name,
		dest:       ipvs.Destination{Addr: checks.ThisHost(), Weight: 1},
		hasService: true,
		isSnapshot: true,
		isMember:   true,
		tracked:    true,
	}

	set := newCheckSet(director, []*checkObject{item.check})
	identities := checkIdentities{}
	for i, c := range set.objects {
		tc.validateCheck(c)
		place := fmt.Sprintf("%d of %s in %v", i+1, item.name, vip)
		check := &set.checks[i]
		check.ID = tc.checkID(c, place, item.name)
		check.Tracked = true
		check.Shared = true
		if c.hasOwnFunction() && item.hasDefaultName {
			identities[c] = tc.checks.identifyOne(c, vip.String(), len(tc.declared), place)
		}
	}
	identities.applyTo(set)

	return config.Track{
		Of: vip.String(),
		Server: model.Server{
			Name:        item.name,
			Destination: director.dest,
			Checks:      set.checks,
			Rule:        set.rule,
			Combiner:    set.combiner,
		},
		Weight:        item.weight,
		Reverse:       item.reverse,
		WeightAdvised: item.check.advisesWeight(),
		State:         config.NewTrackState(item.name, item.weight),
	}
}

// checkID returns the ID for a check in the item with the given name; place says where in the policy that is. The
// engine runs tracked checks with the same ID and timing only once, even if several VIPs track them.
func (tc *trackCollector) checkID(c *checkObject, place, itemName string) string {
	// Items cannot share a check.ttl {...}, because it waits for reports that are addressed to the name of its item.
	if _, isPassive := c.Probe.(checks.TTL); isPassive {
		return c.ID + " of " + itemName
	}
	if !c.hasOwnFunction() {
		return c.ID
	}
	// No setting tells one function from another, so the ID includes the place where the check is first tracked.
	if tc.ids[c] == "" {
		undo.SaveEntry(tc.undo(), tc.ids, c)
		tc.ids[c] = c.ID + " " + place
	}
	return tc.ids[c]
}

// validateCheck reports settings of a tracked check that need a real server, or that could leave its state unknown
// for ever. It validates each check only once, however many VIPs track it.
func (tc *trackCollector) validateCheck(c *checkObject) {
	if _, validated := tc.ids[c]; validated {
		return
	}
	undo.SaveEntry(tc.undo(), tc.ids, c)
	tc.ids[c] = ""

	file, _ := c.Probe.(checks.File)
	switch {
	case c.ViaService:
		tc.reporter.fieldErrorf(c.at, "via", `field "via": a tracked check has no virtual server; leave out via`)
	case c.takesPortOfServer():
		tc.reporter.errorf(c.at,
			"this check needs port: a tracked check runs against this host, and has no real server; "+
				"write the one to check, such as port = 80")
	case file.Folder != "":
		tc.reporter.fieldErrorf(c.at, "folder",
			`field "folder": a tracked check has no real server to name the file after; use path`)
	case c.ignoresSomeFailures():
		tc.reporter.fieldErrorf(c.at, "fall",
			`field "fall": a tracked check cannot ignore failures; want 1 or more for each cause`)
	}
}

// ignoresSomeFailures reports whether the field fall is 0 for a cause, so that failures with this cause never count.
func (c *checkObject) ignoresSomeFailures() bool {
	for _, fall := range c.Check().Limits.Causes {
		if fall == 0 {
			return true
		}
	}
	return false
}

// advisesWeight reports whether c is a check.file that takes a weight from the number in its file.
func (c *checkObject) advisesWeight() bool {
	file, _ := c.Probe.(checks.File)
	return file.Want == checks.FileNumber && file.Weight != 0
}
