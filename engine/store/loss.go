package store

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	// noticeName is the name of the notice, a file with one line for each loss of saved state. It is separate from the
	// state file so that it survives further damage. An operator deletes it to acknowledge the losses.
	noticeName = "lost"

	// maxLossNoticeSize limits how much of the notice is read, in bytes.
	maxLossNoticeSize = 64 << 10

	// maxLosses is how many of the latest losses the notice keeps.
	maxLosses = 10

	// noticeInterval is how often the store checks whether the notice was deleted.
	noticeInterval = time.Second
)

// Loss says which saved state was forgotten at this start or an earlier one, and how to acknowledge that.
// It is empty if there is nothing to acknowledge.
func (s *Store) Loss() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.losses) == 0 {
		return ""
	}
	return fmt.Sprintf("saved state was lost %s. Restore what you need, then acknowledge this with: rm %s",
		strings.Join(s.losses, "; and "), s.noticePath())
}

// NewLosses describes the losses that [Open] found at this start, each with its cause.
func (s *Store) NewLosses() []string { return s.newLosses }

func (s *Store) noticePath() string { return filepath.Join(s.dir, noticeName) }

// readNotice reads the losses of earlier starts.
func (s *Store) readNotice() error {
	// The flags keep a FIFO from blocking the start, and a symbolic link from exposing another file in the status.
	f, err := os.OpenFile(s.noticePath(), os.O_RDONLY|syscall.O_NONBLOCK|syscall.O_NOFOLLOW, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxLossNoticeSize))
	s.losses = strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
	return err
}

// isReported reports whether the notice already has a line with this description of a loss.
func (s *Store) isReported(what string) bool {
	return slices.ContainsFunc(s.losses, func(line string) bool { return strings.Contains(line, what) })
}

// reportLoss records a loss during Open. Call it before the damaged file is replaced: after a crash between the two
// steps, the next start would otherwise find a valid file and no record of the loss.
func (s *Store) reportLoss(what string) {
	s.log.Error("saved state was lost", "what", what)
	s.newLosses = append(s.newLosses, what)
	s.losses = append(s.losses, "at "+time.Now().UTC().Format(time.RFC3339)+": "+what)
	s.losses = s.losses[max(0, len(s.losses)-maxLosses):]
	s.writeNotice()
}

func (s *Store) writeNotice() {
	text := strings.Join(s.losses, "\n") + "\n"
	err := replaceFile(s.noticePath(), []byte(text))
	// The error is not logged, because writing the state file fails for the same reason and reports it.
	s.noticeUnsaved = err != nil
}

// lossNoticeTicks returns a channel that says when to call checkLossNotice. Without losses the channel is nil, and
// never fires.
func (s *Store) lossNoticeTicks() <-chan time.Time {
	if len(s.losses) == 0 {
		return nil
	}
	return time.Tick(noticeInterval)
}

// checkLossNotice retries writing the notice, or forgets the losses if an operator has deleted it.
func (s *Store) checkLossNotice() {
	if s.noticeUnsaved {
		s.writeNotice()
		return
	}
	if _, err := os.Lstat(s.noticePath()); errors.Is(err, fs.ErrNotExist) {
		s.log.Info("loss of saved state was acknowledged")
		s.mu.Lock()
		defer s.mu.Unlock()
		s.losses = nil
	}
}
