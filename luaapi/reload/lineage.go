package reload

import (
	"encoding/json"
	"log/slog"
	"maps"
	"slices"
	"time"

	"luavs/engine/store"
	"luavs/internal/secret"
)

const (
	// storeRetention is how long the stored values of a deleted policy file are kept.
	storeRetention = 24 * time.Hour

	// lineageOwner names the records of a lineage in the saved state.
	lineageOwner = "files"
)

// A lineage recognises a policy file under a new name, so that its stored values can follow it, and keeps the values of
// a deleted file for a while. Only the goroutine of Run uses it.
type lineage struct {
	store *store.Store
	log   *slog.Logger

	// files has the files that are active, and the deleted ones whose values are kept.
	files map[string]knownFile
}

// A knownFile is what a lineage saves of a policy file.
type knownFile struct {
	// Traits are a keyed hash of the text, and the virtual servers, sorted.
	Traits []string `json:"traits"`

	// Deleted is zero while the file exists.
	Deleted time.Time `json:"deleted,omitzero"`
}

// newLineage returns the lineage that an earlier run has saved.
func newLineage(store *store.Store, log *slog.Logger) *lineage {
	l := &lineage{store: store, log: log, files: map[string]knownFile{}}
	for file, text := range store.Records(lineageOwner).Recall() {
		var known knownFile
		if err := json.Unmarshal(text, &known); err == nil {
			l.files[file] = known
		}
	}
	return l
}

// seed adds a file of which only the last good version was saved, as by releases before 0.6.0. Until the file is
// loaded, its text is its only trait.
func (l *lineage) seed(saved source) {
	if _, isKnown := l.files[saved.path]; !isKnown {
		l.remember(saved.path, knownFile{Traits: []string{textTrait(saved)}})
	}
}

// textTrait returns a hash of a file's text. It is keyed, because a policy may contain passwords.
func textTrait(src source) string { return secret.Mark(secret.Digest(src.text)) }

func traitsOf(p *Policy) []string {
	traits := []string{textTrait(p.src)}
	for _, service := range p.Config().Services {
		traits = append(traits, service.Spec.ServiceKey.String())
	}
	slices.Sort(traits)
	return traits
}

// likeness returns how many of the given traits the file has.
func (k knownFile) likeness(traits []string) (count int) {
	for _, trait := range traits {
		if _, found := slices.BinarySearch(k.Traits, trait); found {
			count++
		}
	}
	return count
}

// missing returns the files that no longer exist, sorted.
func (l *lineage) missing(found scan) []string {
	all := slices.Sorted(maps.Keys(l.files))
	return slices.DeleteFunc(all, found.mayHave)
}

// formerName returns the missing file that is most like a new one. It returns false if none has
// its text or one of its virtual servers, or if the file is not new.
func (l *lineage) formerName(p *Policy, missing []string) (former string, ok bool) {
	own, isKnown := l.files[p.src.path]
	isNew := !isKnown || !own.Deleted.IsZero()
	if !isNew || len(missing) == 0 {
		return "", false
	}
	traits := traitsOf(p)

	// A deleted file that returns keeps its own values, unless it is more like another file.
	best := own.likeness(traits)
	for _, file := range missing {
		if likeness := l.files[file].likeness(traits); likeness > best {
			former = file
			best = likeness
		}
	}
	return former, former != ""
}

func (l *lineage) hasValues(file string) bool { return len(l.store.Values(file).Names("")) > 0 }

// passOn gives a file a copy of the values that it had under its former name.
func (l *lineage) passOn(former, file string) { l.store.Values(file).Inherit(l.store.Values(former)) }

// admit records the policies that are about to become active, and moves the values of those that were renamed. If it
// has moved any, the next call of keepOnly deletes the originals.
func (l *lineage) admit(next []*Policy, found scan) (hasMoved bool) {
	missing := l.missing(found)
	var formerNames []string
	for _, p := range next {
		if former, isRenamed := l.formerName(p, missing); isRenamed {
			l.log.Info("policy file was renamed; its stored values follow it", "policy", p.src.path, "from", former)
			l.passOn(former, p.src.path)
			formerNames = append(formerNames, former)
		}
		l.remember(p.src.path, knownFile{Traits: traitsOf(p)})
	}
	// A file that was split is the former name of several, so it is forgotten only now.
	for _, former := range formerNames {
		l.forget(former)
	}
	return len(formerNames) > 0
}

// keepOnly deletes what is saved for all but the existing files. The values of a deleted file stay for storeRetention.
func (l *lineage) keepOnly(existing []string) {
	for file, known := range l.files {
		if slices.Contains(existing, file) {
			continue
		}
		switch {
		case known.isExpired(), !l.hasValues(file):
			l.forget(file)
		case known.Deleted.IsZero():
			l.log.Info("keeping the stored values of a deleted policy file", "policy", file, "for", storeRetention)
			known.Deleted = time.Now()
			l.remember(file, known)
			l.store.SaveVersion(file, nil)
		}
	}
	l.store.KeepOnly(slices.AppendSeq(slices.Clone(existing), maps.Keys(l.files)))
}

func (k knownFile) isExpired() bool {
	return !k.Deleted.IsZero() && time.Since(k.Deleted) >= storeRetention
}

// hasExpired reports whether the values of a deleted file have been kept for long enough.
func (l *lineage) hasExpired() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(l.files)), knownFile.isExpired)
}

func (l *lineage) remember(file string, known knownFile) {
	l.files[file] = known
	l.store.Records(lineageOwner).Save(file, known)
}

func (l *lineage) forget(file string) {
	delete(l.files, file)
	l.store.Records(lineageOwner).Save(file, nil)
}
