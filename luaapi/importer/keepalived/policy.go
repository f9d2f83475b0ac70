package keepalived

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"luavs/internal/textfmt"
	"luavs/luaapi/importer/emit"
)

// Options say how files are read.
type Options struct {
	Root string // directory with the absolute paths that files include; empty: none
	ID   string // the machine for which lines that begin with @ are meant
	VRRP bool   // import vrrp_instance even if there are virtual servers, which usually move first
}

// A converter writes a policy, and collects what it needs to run.
type converter struct {
	p      *emit.Policy
	files  map[string]*entry   // blocks that name a file to track
	groups map[string]*entry   // those that are written
	others []string            // blocks that stay keepalived's
	blocks map[string][]*entry // at the top of the file, by their word
	vrrp   bool                // vrrp_instance is imported
	root   string              // has the files of another machine; empty: they are this machine's

	isPartial  bool // an included file could not be read
	scripts    scriptSurvey
	failover   *failover // nil unless vrrp
	sync       syncDaemon
	hasFit     bool // the policy has the function always_fit
	hasScripts bool // the policy has required keepalived.scripts
}

// Import writes a policy for the files of keepalived, which are read one after the other.
func Import(p *emit.Policy, files []emit.File, o Options) error {
	return importLines(p, files, o, maxLines)
}

// importLines imports files that have at most so many lines together, see [maxLines].
func importLines(p *emit.Policy, files []emit.File, o Options, most int) error {
	r := &lineReader{id: o.ID, root: o.Root, variables: standardVariables(o), most: most}
	for _, dir := range append([]string{o.Root}, directories(files)...) {
		if dir == "" {
			continue
		}
		dir, err := filepath.Abs(dir)
		if err != nil {
			return err
		}
		r.dirs = append(r.dirs, dir)
	}
	for _, file := range files {
		if err := r.file(file.Path, file.Text); err != nil {
			return err
		}
	}
	c := &converter{p: p, files: map[string]*entry{}, groups: map[string]*entry{}, blocks: map[string][]*entry{}, root: o.Root}
	c.scripts.isReadable = map[string]bool{}
	entries := (&treeReader{pieces: r.pieces}).file()
	c.isPartial = slices.ContainsFunc(entries, (*entry).isUndecided)
	p.Line(`require "keepalived"`, "")
	p.Line("", "")
	c.collect(entries)
	wantsVRRP := o.VRRP || len(c.blocks["virtual_server"]) == 0
	c.vrrp = wantsVRRP && len(c.blocks["vrrp_instance"]) > 0
	p.Needs.User(c.scriptUser()) // the first one is the default
	if c.vrrp {
		c.failover = readFailover(entries, c.globalSection())
	}
	if !c.keepalivedStays() {
		c.sync = c.readSyncDaemon(entries)
	}
	c.file(entries)
	if !c.vrrp {
		c.syncDaemon(c.sync)
	}
	c.notifications()
	c.advise(r.notFor)
	return nil
}

// keepalivedStays reports whether keepalived goes on running for its vrrp_instance blocks.
func (c *converter) keepalivedStays() bool { return !c.vrrp && len(c.blocks["vrrp_instance"]) > 0 }

func directories(files []emit.File) (all []string) {
	for _, file := range files {
		all = append(all, filepath.Dir(file.Path))
	}
	return all
}

// collect notes what virtual servers need from other blocks.
func (c *converter) collect(entries []*entry) {
	for _, e := range entries {
		if len(e.words) == 0 {
			continue
		}
		c.blocks[e.words[0]] = append(c.blocks[e.words[0]], e)
		if trackKinds[e.words[0]] == trackFile {
			c.files[e.value(1)] = e
		}
	}
}

// file writes the blocks of the file.
func (c *converter) file(entries []*entry) {
	blank := true
	for _, e := range entries {
		isBlank := len(e.words) == 0 && e.comment == "" && e.note == ""
		if isBlank && blank {
			continue
		}
		blank = isBlank
		switch {
		case len(e.words) == 0:
			write(c.p, e, result{})
		case e.words[0] == "virtual_server":
			c.virtualServer(e)
		case e.words[0] == "virtual_server_group":
			c.group(e)
		case e.words[0] == "SSL":
			c.p.Note(e.at, emit.Changed, "SSL: SSL_GET no longer presents a client certificate; to present one, write check = check.https { certificate = ... }")
		case strings.HasPrefix(e.words[0], "net_namespace"):
			c.p.Note(e.at, emit.Changed, "%s: run luavs in this namespace: ip netns exec %s luavs run ...", e.text, e.value(1))
		default:
			c.block(e)
			blank = strings.HasSuffix(c.p.Text(), "\n\n")
		}
	}
}

// block writes a block or setting at the top of the file that is not about virtual servers alone.
func (c *converter) block(e *entry) {
	if c.keepalivedStays() {
		c.others = append(c.others, e.words[0])
	}
	if e.words[0] == "global_defs" {
		c.globalDefs(e)
	} else if !c.keepalivedStays() {
		c.otherBlock(e)
	}
}

// advise says what is to be done next.
func (c *converter) advise(notFor int) {
	say := c.p.Advise
	if notFor > 0 {
		say("left out %s for other machines; use --id NAME to import the lines of another machine", textfmt.Count(notFor, "line"))
	}
	if c.isPartial {
		say("an included file could not be read, so notes about missing or unused blocks may be wrong: import again when it can")
	}
	if len(c.others) > 0 {
		say("%s: not imported; leave them in keepalived.conf", counted(c.others))
	}
	if c.vrrp {
		say("switch to luavs as docs/migration/keepalived.md says, because stopping keepalived drops clients; keep the field priority as long as any director runs keepalived")
	} else if c.keepalivedStays() {
		say("keepalived continues to hold the VIPs: switch as \"Move a pair\" in docs/migration/keepalived.md says, and change keepalived.conf only then; " +
			"to move the VIPs to LuaVS too, which is best for a single director, import with --vrrp")
	}
	// No text of a script says reliably what it tests, so the advice names the condition.
	tracksPrograms := len(c.blocks["vrrp_script"])+len(c.blocks["vrrp_track_process"]) > 0
	balancesNothing := len(c.blocks["virtual_server"]) == 0
	if c.vrrp && tracksPrograms && balancesNothing {
		say("if LuaVS replaces HAProxy too, follow docs/migration/haproxy.md instead, and delete the tracked check of HAProxy, which would always fail")
	}
	c.adviseScripts()
	say("with keepalived still running, luavs plan%s policy.lua --probe must say \"nothing to change\"", &c.p.Needs)
}

// counted returns "2 vrrp_instance, 1 global_defs".
func counted(words []string) string {
	times := map[string]int{}
	for _, word := range words {
		times[word]++
	}
	var all []string
	for _, word := range slices.Sorted(maps.Keys(times)) {
		all = append(all, fmt.Sprintf("%d %s", times[word], word))
	}
	return strings.Join(all, ", ")
}
