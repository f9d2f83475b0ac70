//go:build kernel

package e2e

import (
	"os"
	"path/filepath"
)

// chaosListed is the list of the server source while it works.
const chaosListed = `["192.168.31.103:80"]`

// smallDisk mounts a small disk for the saved state, which the test can fill.
func (c *chaos) smallDisk() {
	c.sh("mkdir -p %[1]s && mount -t tmpfs -o size=1m tmpfs %[1]s", c.stateDir())
	c.t.Cleanup(func() { c.sh("umount %s", c.stateDir()) })
}

// disk fills the disk of the saved state, or frees it.
func (c *chaos) disk() {
	if c.full {
		c.room()
		return
	}
	c.sh("cat /dev/zero >%s 2>/dev/null || true", c.filler())
	c.full = true
	c.note("the disk is full")
}

// room frees the disk, and waits until the daemon has written its state and reports no problem.
func (c *chaos) room() {
	if !c.full {
		return
	}
	c.sh("rm -f %s", c.filler())
	c.full = false
	c.note("the disk has room again")
	eventually(c.t, "the state file is written again", func() bool {
		status, err := c.daemon.status()
		return err == nil && status.State == ""
	})
}

// source breaks or empties the list of the server source, or restores it.
func (c *chaos) source() {
	names := []string{"the source is empty", "the source lists nonsense", "the source is cut off", "the source is gone", "the source is well"}
	texts := []string{"[]", `["192.168.31.103:80", "nowhere"]`, chaosListed[:9], "", chaosListed}
	n := c.IntN(len(names))
	c.list(texts[n])
	c.note(names[n])
}

// list sets the content of the server source. None of its servers may be removed.
func (c *chaos) list(text string) {
	if text != "" {
		c.write(c.listing(), text)
	} else if err := os.Remove(c.listing()); err != nil && !os.IsNotExist(err) {
		c.t.Fatal(err)
	}
}

// write replaces a file atomically, as an editor does.
func (c *chaos) write(path, text string) {
	if err := os.WriteFile(path+"~", []byte(text), 0o644); err != nil {
		c.t.Fatal(err)
	}
	if err := os.Rename(path+"~", path); err != nil {
		c.t.Fatal(err)
	}
}

func (c *chaos) stateDir() string   { return filepath.Join(c.dir, "state") }
func (c *chaos) filler() string     { return filepath.Join(c.stateDir(), "filler") }
func (c *chaos) listing() string    { return filepath.Join(c.dir, "servers.json") }
func (c *chaos) faultsFile() string { return filepath.Join(c.dir, "faults") }
