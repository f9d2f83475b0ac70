package notify

import (
	"context"
	"net/http"
	"testing"
	"time"
)

// hotReload replaces the notifier by one that takes over from it, as in a running daemon.
func (r *rig) hotReload() {
	previous := r.notifier
	r.reload()
	r.notifier.TakeOver(previous)
}

func TestWhatAReloadKeeps(t *testing.T) {
	twoNotes := func(laterFields string) func(*rig) {
		return func(r *rig) {
			r.notifier.Add("one")
			r.runUntil(20 * time.Second)
			r.fields = laterFields
			r.hotReload()
			r.notifier.Add("two")
		}
	}
	failedNote := func(err error) func(*rig) {
		return func(r *rig) {
			r.failWith(err)
			r.notifier.Add("one")
			r.runUntil(15 * time.Second)
			r.acceptAll()
			r.hotReload()
			r.hotReload()
		}
	}
	runScenarios(t, []scenario{
		{rule: "the pause continues", script: twoNotes(""), want: []string{"10s one", "1m10s two"}},
		{rule: "a shorter pause applies", script: twoNotes("pause = 0"), want: []string{"10s one", "30s two"}},
		{
			rule:   "Retry-After continues",
			script: failedNote(&statusError{status: http.StatusTooManyRequests, retryAfter: 5 * time.Minute}),
			want:   []string{"10s one FAILED", "5m10s one"},
		},
		{
			rule: "until a test is delivered",
			script: func(r *rig) {
				failedNote(&statusError{status: http.StatusTooManyRequests, retryAfter: 5 * time.Minute})(r)
				r.notifier.NoteTest()
			},
			want: []string{"10s one FAILED", "15s one"},
		},
		{
			rule: "or the notifier is edited",
			script: func(r *rig) {
				failedNote(&statusError{status: http.StatusTooManyRequests, retryAfter: 5 * time.Minute})(r)
				r.fields = "pause = 0"
				r.hotReload()
				r.hotReload()
			},
			want: []string{"10s one FAILED", "15s one"},
		},
		{rule: "any other backoff ends", script: failedNote(errUnreachable), want: []string{"10s one FAILED", "15s one"}},
		{
			rule: "a delivery that outlasts its version does not erase the notes of the next",
			script: func(r *rig) {
				r.notifier.Add("one")
				r.respond = func(context.Context, Notification) error {
					r.acceptAll()
					r.hotReload()
					r.notifier.Add("two")
					return nil
				}
				r.runUntil(15 * time.Second)
				r.reload()
			},
			want: []string{"10s one", "25s two"},
		},
	})
}
