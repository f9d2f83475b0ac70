package store

import (
	"strconv"
	"sync"
	"testing"
)

func TestRecordsCanBeRecalledWhileTheStoreWrites(t *testing.T) {
	s := open(t, t.TempDir())
	s.Records("reader").Save("colour", "red")
	s = s.restart()

	var reader sync.WaitGroup
	reader.Go(func() {
		for s.Writes() == 0 && s.Problem() == "" {
			if got := s.Records("reader").Recall(); string(got["colour"]) != `"red"` {
				t.Errorf("recalled %q, want the colour red", got)
				return
			}
		}
	})
	for i := range 1000 {
		s.Records("writer").Save(strconv.Itoa(i), i)
	}
	reader.Wait()
}
