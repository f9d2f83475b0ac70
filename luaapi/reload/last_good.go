package reload

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"luavs/engine/config"
	"luavs/engine/store"
	"luavs/internal/files/ownership"
	"luavs/internal/files/regularfile"
	"luavs/ipvs"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/policy/follow"
)

// Each version that becomes active is saved, unless it is too large. A start that finds an error falls back on these versions.

// recallLastGood reads the last good versions that an earlier run has saved.
func (s *Set) recallLastGood() {
	if s.options.Store == nil {
		return
	}
	for file, version := range s.options.Store.RecallVersions() {
		saved := savedSource(file, version)
		s.lastGood[file] = saved
		s.lineage.seed(saved)
	}
}

// savedSource is the inverse of [source.saveTo].
func savedSource(file string, v store.Version) source {
	src := source{path: file, text: v.Text, sum: sha256.Sum256(v.Text), files: v.Files, since: v.Since}
	if src.files == nil {
		// A saved version must never read files from the disk.
		src.files = map[string][]byte{}
	}

	// Without saved values of data.follow, the policy's services stay as they are until new values arrive.
	var followed follow.Values
	if err := json.Unmarshal(v.Followed, &followed); err == nil {
		src.followed = followed
	}
	return src
}

// loadLastGood loads the last good versions of all files that have no active one, if there is an error anywhere. A
// start then behaves like a reload: even a correct file can keep its old version while it waits for another.
func (s *Set) loadLastGood(ctx context.Context, d *draft) {
	inactive := s.inactiveLastGood(d.scan)
	if len(inactive) == 0 {
		return
	}
	loaded := configsOf(d.loaded)
	hasErrors := len(d.failed) > 0 || config.Conflicts(loaded...) != nil || config.RequireOnce(loaded...) != nil
	if !hasErrors {
		return
	}

	for _, saved := range inactive {
		s.restore(ctx, d, saved)
	}
}

// restore adds a last good version to the draft, unless it is still loading. One that cannot be used is forgotten.
func (s *Set) restore(ctx context.Context, d *draft, saved source) {
	p, err := s.loadSaved(ctx, d, saved)
	if err == nil {
		accepted := slices.Concat(configsOf(s.active), configsOf(d.lastGood))
		err = config.Conflicts(append(accepted, p.Config())...)
	}
	switch {
	case err == nil:
		d.lastGood[saved.path] = p
	case ctx.Err() == nil && !isSlow(err):
		s.log.Warn("cannot use the last good version of a policy",
			"policy", saved.path, "since", saved.since, "err", err, "fix", "correct the policy file")
		delete(s.lastGood, saved.path)
	}
}

// inactiveLastGood returns the last good versions of the files that are neither active nor deleted, sorted by file.
func (s *Set) inactiveLastGood(found scan) (inactive []source) {
	for _, file := range slices.Sorted(maps.Keys(s.lastGood)) {
		if s.active[file] == nil && found.mayHave(file) {
			inactive = append(inactive, s.lastGood[file])
		}
	}
	return inactive
}

// loadSaved loads the last good version of a file, unless the draft loads the same text anyway.
func (s *Set) loadSaved(ctx context.Context, d *draft, saved source) (*Policy, error) {
	file := saved.path
	if p := d.loaded[file]; p != nil && p.src.equal(saved) {
		return p, nil
	}
	isLoadingSameText := isSlow(d.failed[file]) && d.sources[file].sum == saved.sum
	if isLoadingSameText && !s.loads.isRunning(saved) {
		return nil, d.failed[file]
	}

	p, err := s.loads.get(ctx, saved.proven())
	if err != nil {
		return nil, err
	}
	d.opened = append(d.opened, p)
	return p, nil
}

// credentialsFor returns the list that says which credential files the current text of a file may do without. A start
// excuses all, unless a different last good version could run instead.
func (s *Set) credentialsFor(src source) *settings.Credentials {
	if active := s.active[src.path]; active != nil {
		return settings.CredentialsSucceeding(active.src.credentials)
	}
	last, isSaved := s.lastGood[src.path]
	hasAlternative := isSaved && !last.isOnDisk(src)
	if s.isStarting && !hasAlternative {
		return settings.CredentialsExcusingAll()
	}
	return settings.CredentialsSucceeding(nil)
}

// saveLastGood dates the version of a policy that has just become active, and saves it for later runs.
func (s *Set) saveLastGood(p *Policy) {
	file := p.src.path
	if last, isSaved := s.lastGood[file]; isSaved && last.equal(p.src) {
		p.src.since = last.since
		return
	}
	p.src.since = time.Now()
	s.lastGood[file] = p.src
	delete(s.saveErrors, file)

	store := s.options.Store
	if store == nil || !store.Lasts() {
		return
	}
	if err := p.src.saveTo(store); err != nil {
		s.saveErrors[file] = err
		s.log.Warn("policy is too large to be saved; if a restart finds a mistake in it, its services are not restored",
			"policy", file, "err", err)
	}
}

// saveTo replaces the saved version of a file. Even if that fails, the older version is deleted.
func (s source) saveTo(saved *store.Store) error {
	if s.files == nil {
		saved.SaveVersion(s.path, nil)
		return errors.New("the files that it reads are too large together")
	}
	version := &store.Version{Text: s.text, Files: s.files, Since: s.since}
	if len(s.followed) > 0 {
		// Marshal cannot fail, because the values were validated as JSON when they arrived.
		version.Followed, _ = json.Marshal(s.followed)
	}
	return saved.SaveVersion(s.path, version)
}

// forgetRemoved deletes what is saved for files that no longer exist. It does nothing while a path cannot be read,
// because any file may be in there. It waits for a file that is still loading, which may be one of them under a new name.
func (s *Set) forgetRemoved() {
	s.owesForgetting = len(s.loads.running) > 0
	if s.owesForgetting {
		return
	}
	files, failed := s.listFiles()
	if len(failed) > 0 {
		return
	}
	files = slices.AppendSeq(files, maps.Keys(s.active))
	maps.DeleteFunc(s.lastGood, func(file string, _ source) bool { return !slices.Contains(files, file) })
	s.lineage.keepOnly(files)
}

// loadMerged lets a start keep the deleted files that may have been merged into a rejected one. It adds their last good
// versions to the draft as removed files, so that the rules of a reload decide whether they stay.
//
// A rejected file declares nothing, so the only evidence is an address in its text. That is a guess, but without it a
// retired file would come back, with its VIPs and jobs, whenever any file has an error.
func (s *Set) loadMerged(ctx context.Context, d *draft) {
	deleted := s.deletedBeforeStart(d.scan)
	if len(deleted) == 0 {
		return
	}
	var inRejected, inLoading []string
	for path, err := range s.planChanges(d).failures() {
		mentioned := mentionedServices(s.editedText(d, path))
		if isSlow(err) {
			inLoading = append(inLoading, mentioned...)
		} else {
			inRejected = append(inRejected, mentioned...)
		}
	}

	for _, saved := range deleted {
		known := s.lineage.files[saved.path]
		if known.likeness(inRejected) > 0 {
			s.restore(ctx, d, saved)
		}
		if d.lastGood[saved.path] != nil {
			d.removed = append(d.removed, saved.path)
			s.absences.skipGrace(saved.path)
		} else if s.loads.isRunning(saved) || known.likeness(inLoading) > 0 {
			d.awaitsMerge = true
		}
	}
}

// deletedBeforeStart returns the last good versions of the deleted files that are not active, sorted by file. It returns
// none once the start and its slow loads are over.
func (s *Set) deletedBeforeStart(found scan) (deleted []source) {
	if !s.isStarting && !s.owesForgetting {
		return nil
	}
	for _, file := range s.lineage.missing(found) {
		saved, isSaved := s.lastGood[file]
		if isSaved && s.active[file] == nil && wasDeleted(file) {
			deleted = append(deleted, saved)
		}
	}
	return deleted
}

// wasDeleted is false for a file that the command line merely no longer names. It is also false if [Set.findRemoved]
// would distrust the deletion, as after a move of the whole directory, because no reload could remove the file again.
func wasDeleted(file string) bool {
	_, err := os.Lstat(file)
	return errors.Is(err, fs.ErrNotExist) && ownership.Check(filepath.Dir(file)) == nil
}

// editedText returns the text of a policy, followed by the files that it has read and that differ from its last good
// version. Nothing can have moved into the others.
func (s *Set) editedText(d *draft, policy string) []byte {
	var read []regularfile.FolderFile
	if rejected := s.rejected[policy]; rejected != nil {
		read = rejected.files
	} else if p := d.loaded[policy]; p != nil {
		read = p.Files()
	}

	texts := [][]byte{d.sources[policy].text}
	folder := regularfile.FolderOf(policy)
	for _, file := range read {
		// A file that cannot be found or read has no text.
		name, _ := filepath.Rel(filepath.Dir(policy), file.Path())
		text, _ := folder.Read(name)
		if !bytes.Equal(text, s.lastGood[policy].files[name]) {
			texts = append(texts, text)
		}
	}
	return bytes.Join(texts, []byte("\n"))
}

// addressAndPort matches what looks like "10.0.0.1:80", "[2001:db8::1]:80" or keepalived's "10.0.0.1 80".
var addressAndPort = regexp.MustCompile(`([[:xdigit:]]*[.:][[:xdigit:].:]+)\]?(?::| +)(\d+)`)

// mentionedServices returns the virtual servers that the addresses in a text could stand for, as traits of a [knownFile].
func mentionedServices(text []byte) (traits []string) {
	for _, match := range addressAndPort.FindAllStringSubmatch(string(text), -1) {
		addr, err := netip.ParseAddrPort(net.JoinHostPort(match[1], match[2]))
		if err != nil {
			continue
		}
		for _, protocol := range []ipvs.Protocol{ipvs.TCP, ipvs.UDP, ipvs.SCTP} {
			traits = append(traits, ipvs.AddrKey(protocol, addr).String())
		}
	}
	return traits
}
