package reload

import (
	"testing"
	"time"
)

// Some file systems report no changes.
func TestChangesAreFoundWithoutNotifications(t *testing.T) {
	policy := serviceWithWeight(1, "tonumber(data.load('web.txt')[1])")
	setup{files: files{"web.lua": policy, "web.txt": "1"}}.simulate(t, func(t *testing.T, b *testbed) {
		b.onChange = func() {}
		b.expectTableAfter(time.Second, "1=1")

		b.write("web.txt", "5")
		b.expectTableAfter(pollInterval, "1=5")

		b.write("other.lua", service(2, 1))
		b.expectTableAfter(pollInterval, "1=5 2=1")
	})
}

func TestWhichChangesMakeAReloadDue(t *testing.T) {
	policy := service(1, 1) + "assert(data.load('web.txt')[1] == 'good')"
	oneFile.with(files{"web.lua": policy, "web.txt": "good"}).simulate(t, func(t *testing.T, b *testbed) {
		for _, step := range []struct {
			name   string
			change func()
			want   bool
		}{
			{"nothing", func() {}, false},
			{"the same text", func() { b.write("web.txt", "good") }, false},
			{"another file", func() { b.write("other.txt", "x") }, false},
			{"a file that it reads", func() { b.write("web.txt", "bad") }, true},
			{"a file that a rejected policy reads", func() { b.write("web.txt", "worse") }, true},
			{"its permissions", func() { b.chmod("web.lua", 0o666) }, isRoot},
			{"its text", func() { b.write("web.lua", service(1, 2)) }, true},
			{"its removal", func() { b.remove("web.lua") }, true},
		} {
			// The fingerprint of the second reload has the files that the first one has read.
			b.reloadChanged()
			b.reloadChanged()

			step.change()

			b.inRun(func() { expect(t, "reload due after "+step.name, b.set.isReloadDue(), step.want) })
		}
	})
}
