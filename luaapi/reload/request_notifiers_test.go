package reload

import "testing"

func TestATestMessageIsNotedOnlyForAnActiveNotifier(t *testing.T) {
	oneFile.with(files{"web.lua": service(1, 1) + "notify.call { print }"}).simulate(t, func(t *testing.T, b *testbed) {
		id := b.active("web.lua").Notifiers()[0].ID()

		must(t, b.set.NoteNotifierTest(t.Context(), id))
		expectError(t, b.set.NoteNotifierTest(t.Context(), "other"), `notifier "other"`)
	})
}
