package store

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"luavs/internal/testkit/servertest"
)

func TestOpenRecoversFromRandomDamage(t *testing.T) { openRandomlyDamagedFiles(t, 45) }

func TestExtendedOpenRecoversFromMoreRandomDamage(t *testing.T) {
	servertest.Extended(t)
	openRandomlyDamagedFiles(t, 300)
}

// openRandomlyDamagedFiles checks that a store can be opened and used, whatever is wrong with its file.
func openRandomlyDamagedFiles(t *testing.T, count int) {
	servertest.Slow(t)
	intact := sampleFile(t, 100)
	random := rand.New(rand.NewPCG(1, 2))

	unreadable := 0
	for range count {
		wasRead := openAndUse(t, damageAtRandom(intact, random))
		if !wasRead {
			unreadable++
		}
	}

	// Damage in unused space has no effect, so this shows that the test has hit something.
	if want := count / 6; unreadable < want {
		t.Errorf("%d of %d files were unreadable, want at least %d", unreadable, count, want)
	}
}

// damageAtRandom returns a copy of a file that is cut off, has one wrong bit, or has a sector of random bytes.
func damageAtRandom(intact []byte, random *rand.Rand) []byte {
	const pageSize, pageHeaderSize, sectorSize = 4096, 64, 512
	data := slices.Clone(intact)
	switch random.IntN(3) {
	case 0:
		data = data[:random.IntN(len(data))]
	case 1:
		// The bit is near the start of a page, because bbolt describes the structure of the page there.
		page := random.IntN(len(data) / pageSize)
		at := page*pageSize + random.IntN(pageHeaderSize)
		data[at] ^= 1 << random.IntN(8)
	case 2:
		start := random.IntN(len(data))
		end := min(start+sectorSize, len(data))
		for i := start; i < end; i++ {
			data[i] = byte(random.Uint32())
		}
	}
	return data
}

// openAndUse opens a store whose file has the given bytes, saves a service, and checks that the new file has it. It
// reports whether the store could read the old file.
func openAndUse(t *testing.T, data []byte) (wasRead bool) {
	t.Helper()
	dir := t.TempDir()
	path := filepath.Join(dir, fileName)
	must(t, os.WriteFile(path, data, 0o600))

	s, err := Open(dir, discardLog)
	must(t, err)
	wasRead = s.Recall() != nil
	s.Save(vip(1), serviceOf("b.lua"))
	must(t, s.write())
	s.close()

	entries, err := read(path)
	must(t, err)
	if entries[entry{bucketServices, vip(1).String()}] == nil {
		t.Errorf("the new file has %d entries without the service that was saved, want it among them", len(entries))
	}
	return wasRead
}
