package compat

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model/history"
)

// waitingSite has a remedy that waits for its second attempt.
const waitingSite = `
virtual_server "10.0.0.1:80" {
  check = check.lua { function() return false, "broken" end },
  real_server "192.168.0.1:80",
}
on("down", remedy { name = "restart", backoff = "1h", within = "1d", function() end })
`

// movedService has a file of its own when the state is recorded, and is part of the other file when that is opened.
const movedService = `virtual_server "10.0.0.2:80" { real_server "192.168.0.2:80" }` + "\n"

// Since 0.14.0, the event history has the waits of remedies, and a start uses the last good version of a deleted file
// that was merged into a rejected one. The state names the files, so their paths are relative.
func TestWaitsAndMergedVersionsAreUsed(t *testing.T) {
	eachRelease(t, "merged", func(t *testing.T, release string) {
		dir, err := filepath.Abs(filepath.Join(release, "merged"))
		if err != nil {
			t.Fatal(err)
		}
		t.Chdir(t.TempDir())
		if *recording {
			synctest.Test(t, func(t *testing.T) { recordWaitAndVersions(t, dir) })
		}

		write(t, "policies/site.lua", waitingSite+movedService+"this is a syntax error")
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(5 * time.Minute)
			startedAt := time.Now()
			d := startPoliciesInVirtualTime(t, "policies", copiedState(t, dir))
			defer d.stop()

			table, err := d.kernel.Table()
			if err != nil || len(table) != 2 {
				t.Errorf("got the table %v and the error %v, want the virtual servers of both files", table, err)
			}
			isRecordedWait := func(e history.Entry) bool { return e.Kind == history.RemedyWaiting && e.At.Before(startedAt) }
			history := d.admin.History.Find(history.Query{}).Entries
			if !slices.ContainsFunc(history, isRecordedWait) {
				t.Errorf("got the history %+v, want the wait of the remedy", history)
			}
		})
	})
}

func recordWaitAndVersions(t *testing.T, dir string) {
	folder := t.TempDir()
	write(t, "policies/site.lua", waitingSite)
	write(t, "policies/moved.lua", movedService)
	d := startPoliciesInVirtualTime(t, "policies", folder)
	d.stop()
	recordState(t, folder, dir)

	err := os.Remove("policies/moved.lua")
	if err != nil {
		t.Fatal(err)
	}
}
