package stdlib_test

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"luavs/luaapi/beside"
	"luavs/luaapi/scripttest"
)

// A Folder is not safe for concurrent use.
func TestTasksOfAScriptLoadDataOneAtATime(t *testing.T) {
	b := scripttest.New(t)
	b.Host.Script = true
	b.Host.Folder = beside.Of(filepath.Join(put(t, map[string]string{"a.txt": "a\n"}), "test.lua"))
	var reading sync.Mutex
	b.Host.Folder.Vet(func(*os.File) error {
		if !reading.TryLock() {
			return errors.New("another task is reading")
		}
		defer reading.Unlock()
		runtime.Gosched()
		return nil
	})

	var tasks sync.WaitGroup
	for range 8 {
		tasks.Go(func() {
			if _, err := b.Run(t, t.Context(), `for _ = 1, 100 do data.load "a.txt" end`); err != nil {
				t.Error(err)
			}
		})
	}
	tasks.Wait()
}
