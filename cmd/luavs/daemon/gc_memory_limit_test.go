package daemon

import (
	"math"
	"testing"
	"testing/fstest"
)

func TestMemoryLimitIsTheLowestAbove(t *testing.T) {
	root := fstest.MapFS{}
	for name, text := range map[string]string{
		"a/memory.max": "300\n", "a/b/memory.max": "max\n", "a/c/memory.high": "200\n", "memory/memory.limit_in_bytes": "100\n",
	} {
		root["sys/fs/cgroup/"+name] = &fstest.MapFile{Data: []byte(text)}
	}
	for groups, want := range map[string]int64{
		"0::/a/b\n": 300, "0::/a/c\n": 200, "4:memory:/docker/1\n1:cpu:/a\n0::/\n": 100, "0::/../../x\n": math.MaxInt64, "": math.MaxInt64,
	} {
		root["proc/self/cgroup"] = &fstest.MapFile{Data: []byte(groups)}
		if got := memoryLimit(root); got != want {
			t.Errorf("%q: got %d, want %d", groups, got, want)
		}
	}
}
