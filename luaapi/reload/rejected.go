package reload

import (
	"errors"
	"slices"
	"time"

	"luavs/internal/files/regularfile"
	"luavs/luaapi/policy"
	"luavs/luaapi/policy/follow"
)

// retryAfter is when a rejected file is loaded again although it is unchanged. It may need something else, such as a
// certificate, that exists by then.
const retryAfter = time.Minute

// A rejectedFile records a load that found errors, so that it is not repeated at every reload.
type rejectedFile struct {
	// These are the inputs of the load: the policy's text, the files that it read, and the values of data.follow.
	sum      regularfile.Sum
	files    []regularfile.FolderFile
	followed follow.Values

	err error
	at  time.Time
}

// updateRejection records the result of a load. One that is slow or was cancelled is no rejection.
func (s *Set) updateRejection(src source, err error) {
	mistakes, isRejected := errors.AsType[*policy.LoadErrors](err)
	if !isRejected {
		delete(s.rejected, src.path)
		return
	}
	s.rejected[src.path] = &rejectedFile{
		sum:      src.sum,
		files:    mistakes.Files,
		followed: src.followed,
		err:      err,
		at:       time.Now(),
	}
}

// isUnchanged reports whether all inputs are as they were at the rejection. It is false if r is nil.
func (r *rejectedFile) isUnchanged(current source) bool {
	if !r.hasValuesOf(current) || r.sum != current.sum {
		return false
	}
	return !slices.ContainsFunc(r.files, regularfile.FolderFile.Changed)
}

// hasValuesOf reports whether the values of data.follow are as they were at the rejection. It is false if r is nil.
func (r *rejectedFile) hasValuesOf(current source) bool {
	return r != nil && current.followed.Current(r.followed)
}

// isDue reports whether the file should be tried again.
func (r *rejectedFile) isDue() bool { return time.Since(r.at) >= retryAfter }
