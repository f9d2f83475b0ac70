package reload

import (
	"os"
	"testing"
	"time"

	"luavs/engine/store"
)

// remembering declares a server of weight 1, or of weight 9 if it has the stored value of an earlier version.
var remembering = serviceWithWeight(1, `store.get("weight", 1)`) + `on("start", function() store.set("weight", 9) end)`

var withStoredValue = setup{files: files{"a.lua": remembering, "b.lua": service(2, 1)}, savesState: true}

func TestStoredValuesOfAFileThatIsReplaced(t *testing.T) {
	edited := remembering + "-- edited"
	unrelated := edit(remembering, "10.0.0.1", "10.0.0.3")
	for name, tt := range map[string]struct {
		gap              time.Duration
		file, text, want string
	}{
		"they follow a rename":              {0, "new.lua", remembering, "1=9 2=1"},
		"they follow a rename with an edit": {0, "new.lua", edited, "1=9 2=1"},
		"they follow a late rename":         {time.Hour, "new.lua", edited, "1=9 2=1"},
		"they return with the file":         {23 * time.Hour, "a.lua", edited, "1=9 2=1"},
		"they are deleted after a day":      {25 * time.Hour, "a.lua", edited, "1=1 2=1"},
		"an unrelated file lacks them":      {0, "new.lua", unrelated, "2=1 3=1"},
	} {
		t.Run(name, func(t *testing.T) {
			withStoredValue.simulate(t, func(t *testing.T, b *testbed) {
				b.expectTableAfter(time.Second, "1=1 2=1")
				b.remove("a.lua")
				if tt.gap > 0 {
					b.expectTableAfter(2*absenceGrace, "2=1")
					b.stop()
					pass(tt.gap)
					b.start()
				}

				b.write(tt.file, tt.text)

				b.expectTableAfter(2*absenceGrace, tt.want)
			})
		})
	}
}

func TestTheValuesOfADeletedFileExpireWhileTheDaemonRuns(t *testing.T) {
	withStoredValue.simulate(t, func(t *testing.T, b *testbed) {
		b.remove("a.lua")
		b.reload()
		b.stop()
		pass(day - pollInterval)
		b.start()
		expect(t, "values just before a day is over", b.storedNames("a.lua"), []string{"weight"})

		pass(pollInterval)

		expect(t, "values after a day", b.storedNames("a.lua"), nil)
	})
}

func TestStoredValuesFollowARenameWhileTheDaemonIsStopped(t *testing.T) {
	withStoredValue.simulate(t, func(t *testing.T, b *testbed) {
		b.stop()
		b.rename("a.lua", "new.lua")

		b.start()

		b.expectTableAfter(time.Second, "1=9 2=1")
		expect(t, "values of the former name", b.storedNames("a.lua"), nil)
	})
}

// stopWithoutLineage leaves the saved state of a file as release 0.5.0 does.
func (b *testbed) stopWithoutLineage(file string) {
	b.store.Records(lineageOwner).Save(b.path(file), nil)
	b.stop()
}

func TestStoredValuesFollowARenameDuringAnUpgrade(t *testing.T) {
	withStoredValue.simulate(t, func(t *testing.T, b *testbed) {
		b.stopWithoutLineage("a.lua")
		b.rename("a.lua", "new.lua")

		b.start()

		b.expectTableAfter(time.Second, "1=9 2=1")
	})
}

func TestStoredValuesOutlastADeletionDuringAnUpgrade(t *testing.T) {
	withStoredValue.simulate(t, func(t *testing.T, b *testbed) {
		b.stopWithoutLineage("a.lua")
		b.remove("a.lua")
		b.start()

		b.write("a.lua", remembering)

		b.expectTableAfter(time.Second, "1=9 2=1")
	})
}

// The fixture has the lineage of one deleted file, whose text must still have the hash that was saved.
func TestTheSavedFormOfALineageIsReadWhole(t *testing.T) {
	const text = `virtual_server "10.0.0.1:80" {}`
	f := newFolder(t, nil)
	must(t, os.CopyFS(f.dir, os.DirFS("../../engine/store/testdata/v0.13-lineage")))
	f.chmod("state.db", 0o600)
	store, err := store.Open(f.dir, discardLog)
	must(t, err)
	// The context is cancelled by then, so Run only closes the store.
	t.Cleanup(func() { store.Run(t.Context()) })

	got := newLineage(store, discardLog).files

	expect(t, "files", got, map[string]knownFile{"/etc/luavs/web.lua": {
		Traits:  []string{textTrait(source{text: []byte(text)}), "tcp 10.0.0.1:80"},
		Deleted: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC),
	}})
}

func TestALateRenameLeavesNoValuesUnderTheFormerName(t *testing.T) {
	withStoredValue.simulate(t, func(t *testing.T, b *testbed) {
		b.remove("a.lua")
		b.reload()

		b.write("new.lua", remembering)
		b.reload()

		expect(t, "values of the former name", b.storedNames("a.lua"), nil)
	})
}
