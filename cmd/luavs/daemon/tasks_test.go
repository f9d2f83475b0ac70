package daemon

import (
	"testing"

	"luavs/engine/model"
)

func TestByDefaultAStopDoesNotWaitInACluster(t *testing.T) {
	if stageAfterRelease(nil, true) == model.BeforeExit {
		t.Error("a director in a cluster waits")
	}
}
