package daemon

import (
	"io/fs"
	"math"
	"os"
	"path"
	"runtime/debug"
	"strconv"
	"strings"
)

// followMemoryLimit tells the garbage collector the memory limit of the process's control group, unless
// GOMEMLIMIT is set. A [GCTuner] repeats that, because the limit may change.
func followMemoryLimit() { setMemoryLimit(memoryLimit(os.DirFS("/"))) }

func setMemoryLimit(bytes int64) {
	if bytes > 0 && os.Getenv("GOMEMLIMIT") == "" {
		// The rest is for the program's code, and for what the kernel needs for its sockets.
		debug.SetMemoryLimit(bytes / 10 * 8)
	}
}

// memoryLimit returns the lowest limit of the control group and those above it, in bytes.
func memoryLimit(root fs.FS) int64 {
	lowest := int64(math.MaxInt64)
	groups, _ := fs.ReadFile(root, "proc/self/cgroup")
	for line := range strings.Lines(string(groups)) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controller, group, _ := strings.Cut(rest, ":")
		files := map[string][]string{"": {"memory.max", "memory.high"}, "memory": {"memory.limit_in_bytes"}}[controller]
		for dir := path.Join("sys/fs/cgroup", controller, path.Clean("/"+group)); dir != "sys/fs" && files != nil; dir = path.Dir(dir) {
			for _, file := range files {
				text, _ := fs.ReadFile(root, path.Join(dir, file))
				if n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil {
					lowest = min(lowest, n)
				}
			}
		}
	}
	return lowest
}
