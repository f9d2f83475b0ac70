package reload

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"

	"luavs/internal/files/ownership"
	"luavs/internal/files/regularfile"
	"luavs/ipvs"
)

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
