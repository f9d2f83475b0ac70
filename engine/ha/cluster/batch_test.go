package cluster

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/etcd"
)

func TestTheLimitsOfABatch(t *testing.T) {
	for _, tt := range []struct {
		writes, size                int
		wantFull, wantTakingBallots bool
	}{
		{89, 1, false, true},
		{90, 1, false, false},
		{etcd.MaxWrites, 1, true, false},
		{etcd.MaxWrites + 1, 1, true, false},
		{1, etcd.MaxBytes / 2, false, true},
		{1, etcd.MaxBytes/2 + 1, true, false},
	} {
		var b batch

		for range tt.writes {
			b.add(etcd.Write{Key: "k", Value: make([]byte, tt.size-1)}, nil)
		}

		name := fmt.Sprintf("%d writes of %d bytes", tt.writes, tt.size)
		expect(t, "full after "+name, b.isFull(), tt.wantFull)
		expect(t, "takes ballots after "+name, b.takesBallots(), tt.wantTakingBallots)
	}
}

func TestABudgetAllowsABurstOfThirtyKilobytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for size, want := range map[int]bool{29_999: true, 30_000: false} {
			var b budget

			b.spend(etcd.Write{Key: "k", Value: make([]byte, size-keyOverhead-1)})

			expect(t, fmt.Sprint("budget left after ", size), b.isLeft(), want)
		}
	})
}

func TestOnlyAnUrgentSentinelIsWrittenWithoutAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now()
		for name, tt := range map[string]struct {
			restoreSentinel restoreSentinel
			want            bool
		}{
			"up to date":       {restoreSentinel{}, false},
			"within the pause": {restoreSentinel{isBehind: true, writtenAt: now.Add(1 - sentinelPause)}, false},
			"after the pause":  {restoreSentinel{isBehind: true, writtenAt: now.Add(-sentinelPause)}, true},
			"urgent":           {restoreSentinel{isBehind: true, isUrgent: true, writtenAt: now}, true},
		} {
			expect(t, name, tt.restoreSentinel.isDue(), tt.want)
		}
	})
}
