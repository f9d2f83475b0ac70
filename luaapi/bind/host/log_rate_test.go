package host

import (
	"testing"
	"time"
)

func TestDroppedLinesAreToldOnceAMinute(t *testing.T) {
	bucket, told := &tokenBucket{left: LogBurst}, 0
	for i := range int64(90_000) {
		_, dropped := bucket.take(time.UnixMilli(i))
		told += min(1, dropped)
	}
	if told != 2 {
		t.Errorf("told %d times in 90 s", told)
	}
}
