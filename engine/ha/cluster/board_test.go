package cluster_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
)

const boardTTL = time.Minute

func (d *director) board() cluster.Board[int] {
	return cluster.Board[int]{Group: d.Group, Topic: "repairs", TTL: boardTTL}
}

func (d *director) boardEntries() (all []string) {
	for name, e := range d.board().All() {
		all = append(all, fmt.Sprintf("%s=%d by %s", name, e.Value, e.By))
	}
	return all
}

func TestABoardHasTheReadableEntriesOfItsTopicFromAllDirectors(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()

		lb1.board().Put("b", 1)
		lb2.board().Put("a", 2)
		lb1.Values.Put(cluster.Key{Topic: "repairs", Name: "unreadable"}, []byte(`"text"`), 0)
		lb1.Values.Put(cluster.Key{Topic: "other", Name: "c"}, []byte("3"), 0)
		propagate()

		c.expect("entries", lb2.boardEntries(), "[a=2 by lb2 b=1 by lb1]")
	})
}

func TestAnEntryOfABoardLastsUntilItIsDeletedOrNoLongerRenewed(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		for _, name := range []string{"deleted", "expired", "renewed"} {
			lb1.board().Put(name, 1)
		}
		time.Sleep(boardTTL / 2)

		lb1.board().Put("renewed", 1)
		lb2.board().DeleteFunc(func(name string) bool { return name == "deleted" })
		propagate()
		c.expect("entries after the deletion", lb1.boardEntries(), "[expired=1 by lb1 renewed=1 by lb1]")

		time.Sleep(boardTTL * 3 / 4)
		c.expect("entries after the TTL", lb2.boardEntries(), "[renewed=1 by lb1]")
	})
}
