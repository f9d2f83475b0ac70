package luaapi

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/engine"
	"luavs/engine/model"
	"luavs/engine/vrrp"
	"luavs/ipvs"
	"luavs/luaapi/args"
	"luavs/luaapi/internal/undo"
)

const maxTracks = 64 // in one vrrp or announce

// A trackItem is an item of the field track.
type trackItem struct {
	check   *checkObject
	name    string // empty: it follows from the check
	weight  int
	reverse bool
}

// readTrack reads the field track of a vrrp or announce, and returns its [vrrp.Spec.Track].
func (ld *loader) readTrack(f *args.Fields, of vrrp.Spec) func() []vrrp.Tracked {
	items := ld.readTrackItems(f, of)
	if len(items) > maxTracks {
		f.Mistake("track", "want at most %d items, got %d", maxTracks, len(items))
		return nil
	}
	if len(items) == 0 {
		return nil
	}
	nameTrackItems(f, items)
	var states []*model.TrackState
	for _, item := range items {
		t := ld.newTrack(item, of)
		if t.WeightAdvised && of.ID == 0 {
			f.Mistake("track", "announce has no priority to add the number in a file to; with weight = 0 in check.file, any number but 0 fails")
		}
		if err := ld.rt.Limits.Servers.Take(len(t.Server.Checks)); err != nil {
			f.Mistake("track", "%v", err)
			return nil
		}
		ld.tracks, states = append(ld.tracks, t), append(states, t.State)
	}
	return func() []vrrp.Tracked {
		all := make([]vrrp.Tracked, len(states))
		for i, s := range states {
			all[i] = s.Get()
		}
		return all
	}
}

func (ld *loader) readTrackItems(f *args.Fields, of vrrp.Spec) (all []trackItem) {
	v := f.Value("track")
	if c, ok := ld.rt.objects.checks.Value(v); ok {
		return []trackItem{{check: c}}
	}
	if v.Type() != lua.LTTable {
		if v != lua.LNil {
			f.Mistake("track", `want a check such as check.process "haproxy", or a list of them, got %s`, args.Show(v))
		}
		return nil
	}
	list := f.Sub("track")
	for _, field := range []string{"weight", "name"} {
		if list.Has(field) {
			list.Mistake(field, `belongs to one item, which needs its own braces: track = { { check.process "haproxy", %s = ... } }`, field)
		}
	}
	for i, v := range list.List() {
		c, isCheck := ld.rt.objects.checks.Value(v)
		switch {
		case isCheck:
			all = append(all, trackItem{check: c})
		case v.Type() == lua.LTTable:
			if item := ld.readTrackItem(list.Item(i+1), of); item.check != nil {
				all = append(all, item)
			}
		case v != lua.LNil:
			list.Mistake(strconv.Itoa(i+1), `want a check such as check.process "haproxy", got %s`, args.Show(v))
		}
	}
	return all
}

// readTrackItem reads { CHECK, weight = ..., name = ... }. An item that is left out has no check.
func (ld *loader) readTrackItem(f *args.Fields, of vrrp.Spec) trackItem {
	item := trackItem{weight: f.Int("weight", 0, -model.MaxTrackWeight, model.MaxTrackWeight)}
	item.reverse = f.Bool("reverse", false)
	if item.reverse {
		item.weight = -item.weight // it applies in the same state of the check, which is the other state of the item
	}
	if f.Has("name") {
		item.name = readName(f, "check")
	}
	if list := f.List(); len(list) == 1 {
		item.check, _ = ld.rt.objects.checks.Value(list[0])
	}
	switch {
	case item.check == nil:
		f.Mistake("", `want one check, as in { check.process "haproxy", weight = -20 }; check.all and check.any combine several`)
	case f.Has("weight") && of.ID == 0:
		f.Mistake("weight", "is only for vrrp: announce has no priority")
	case f.Has("weight") && item.check.advisesWeight():
		f.Mistake("weight", "the number in the file is the weight; to multiply it, set weight in check.file")
	case item.reverse && item.check.advisesWeight():
		f.Mistake("reverse", "the number in the file is the weight; to negate it, set reverse in check.file")
	}
	if f.Bool("optional", false) && item.check.isAbsent() {
		ld.omit(item.check, of.String()+" does not track this optional check")
		return trackItem{}
	}
	return item
}

// nameTrackItems names the items without a name after their checks. Afterwards, all names differ.
func nameTrackItems(f *args.Fields, items []trackItem) {
	taken := map[string]bool{}
	for _, item := range items {
		if item.name != "" && taken[item.name] {
			f.Mistake("track", "two items have the name %q", item.name)
		}
		taken[item.name] = true
	}
	for i := range items {
		if items[i].name != "" {
			continue
		}
		var ids []string
		for _, c := range ungroup([]*checkObject{items[i].check}) {
			ids = append(ids, c.ID)
		}
		base := checks.OneLine(strings.Join(ids, ", "))
		name := base
		for n := 2; taken[name]; n++ {
			name = fmt.Sprintf("%s #%d", base, n)
		}
		items[i].name, taken[name] = name, true
	}
}

// newTrack returns the declaration of a track, whose checks run against the director itself.
func (ld *loader) newTrack(item trackItem, of vrrp.Spec) model.Track {
	ld.useCheck(item.check)
	self := &realServer{rt: ld.rt, name: item.name, dest: ipvs.Destination{Addr: checks.ThisHost(), Weight: 1}, adopted: true, frozen: true, member: true, tracked: true}
	set := newCheckSet(self, []*checkObject{item.check})
	for i, c := range set.objects {
		ld.validateTracked(c)
		check := &set.checks[i]
		check.ID, check.Tracked, check.Shared = ld.trackedID(c, fmt.Sprintf("%d of %s in %v", i+1, item.name, of), item.name), true, true
	}
	return model.Track{
		Of:     of.String(),
		Server: engine.Server{Name: item.name, Destination: self.dest, Checks: set.checks, Rule: set.rule, Combiner: set.combiner},
		Weight: item.weight, Reverse: item.reverse, WeightAdvised: item.check.advisesWeight(),
		State: model.NewTrackState(item.name, item.weight),
	}
}

// trackedID returns the ID of a check at a place in a track with a name. Checks with the same ID and
// timing run once.
func (ld *loader) trackedID(c *checkObject, place, name string) string {
	if _, isPassive := c.Probe.(checks.TTL); isPassive { // reports are addressed to the name
		return c.ID + " of " + name
	}
	if c.script == nil || c.defined != nil {
		return c.ID
	}
	// Functions have no text to compare, so the place where one is first tracked identifies it.
	if ld.tracked[c] == "" {
		undo.SaveEntry(ld.undo(), ld.tracked, c)
		ld.tracked[c] = c.ID + " " + place
	}
	return ld.tracked[c]
}

// validateTracked notes settings that need a real server, or that could leave a track without a verdict.
func (ld *loader) validateTracked(c *checkObject) {
	if _, validated := ld.tracked[c]; validated {
		return
	}
	undo.SaveEntry(ld.undo(), ld.tracked, c)
	ld.tracked[c] = ""
	file, _ := c.Probe.(checks.File)
	switch {
	case c.ViaService:
		ld.note(c.at, []string{"via"}, `field "via": a tracked check has no virtual server; leave out via`)
	case c.takesPortOfServer():
		ld.note(c.at, nil, "this check needs port: a tracked check runs against this host, and has no real server; write the one to check, such as port = 80")
	case file.Folder != "":
		ld.note(c.at, []string{"folder"}, `field "folder": a tracked check has no real server to name the file after; use path`)
	case slices.Contains(slices.Collect(maps.Values(c.Check().Limits.Causes)), 0):
		ld.note(c.at, []string{"fall"}, `field "fall": a tracked check cannot ignore failures; want 1 or more for each cause`)
	}
}

// advisesWeight reports whether a check reads a weight from a file.
func (c *checkObject) advisesWeight() bool {
	file, _ := c.Probe.(checks.File)
	return file.Want == checks.FileNumber && file.Weight != 0
}
