//go:build !race || extended

package state

import (
	"math/rand/v2"
	"testing"

	"luavs/checks/servertest"
)

func TestOpenWithDamagedFiles(t *testing.T) {
	if !servertest.Slow(t) {
		return
	}
	whole := sample(t, 100)
	random := rand.New(rand.NewPCG(1, 2))
	lost := 0
	for range 300 {
		text := append([]byte(nil), whole...)
		switch random.IntN(3) {
		case 0:
			text = text[:random.IntN(len(text))]
		case 1: // the structure of a page is at its beginning
			at := random.IntN(len(text)/4096)*4096 + random.IntN(64)
			text[at] ^= byte(1 << random.IntN(8))
		case 2:
			at := random.IntN(len(text))
			for i := at; i < min(at+512, len(text)); i++ {
				text[i] = byte(random.Uint32())
			}
		}
		if !openDamaged(t, text) {
			lost++
		}
	}
	if lost < 100 {
		t.Errorf("%d of 300 files were unreadable: the damage is too small for this test", lost)
	}
}
