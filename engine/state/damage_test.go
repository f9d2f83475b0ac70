package state

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"
)

// sample returns the bytes of a file with as many services as values. With 100, it has more than one
// page.
func sample(t testing.TB, records int) []byte {
	t.Helper()
	c := content{}
	pending := map[entry]any{}
	for i := range records {
		pending[entry{bucketServices, vip(i).String()}] = kept("a.lua")
		pending[entry{bucketValues, "a.lua\x00" + strconv.Itoa(i)}] = value{JSON: []byte("1")}
	}
	c.apply(pending)
	path := filepath.Join(t.TempDir(), fileName)
	f, err := create(path, c)
	if err != nil {
		t.Fatal(err)
	}
	f.close()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// openDamaged opens a store with a damaged file, writes to it, and checks the new file. It reports
// whether the damaged one was read.
func openDamaged(t testing.TB, text []byte) (readable bool) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, fileName), text, 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := Open(dir, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	readable = s.Recall() != nil
	s.Keep(vip(1), kept("b.lua"))
	if err := s.write(); err != nil {
		t.Error(err)
	}
	s.close()
	c, err := read(filepath.Join(dir, fileName))
	if err != nil || c[entry{bucketServices, vip(1).String()}] == nil {
		t.Errorf("rewritten: %d entries, %v", len(c), err)
	}
	return readable
}

// FuzzReadFile reads files with damage in one place.
func FuzzReadFile(f *testing.F) {
	whole := sample(f, 8)
	path := filepath.Join(f.TempDir(), fileName)
	f.Add(uint32(8192), []byte{1})
	f.Fuzz(func(t *testing.T, at uint32, by []byte) {
		text := append([]byte(nil), whole...)
		copy(text[int(at)%len(text):], by)
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		s := &Store{values: map[string]*Values{}}
		if err := s.parse(path); err != nil && !errors.Is(err, errDamaged) {
			t.Errorf("got %v, want that it is damaged", err)
		}
	})
}

// TestMain also runs the process that TestKilledWriter kills.
func TestMain(m *testing.M) {
	if dir := os.Getenv("LUAVS_TEST_WRITER"); dir != "" {
		writeForever(dir)
	}
	os.Exit(m.Run())
}

// writeForever writes growing numbers, each under two names at once, and prints those that are on the
// disk.
func writeForever(dir string) {
	s, err := Open(dir, slog.New(slog.NewTextHandler(os.Stderr, nil)))
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	first, _ := s.Values("p").Get("a")
	n, _ := strconv.Atoi(string(first))
	for {
		n++
		text := []byte(strconv.Itoa(n))
		s.Values("p").Set("a", text, time.Time{})
		s.Values("p").Set("b", text, time.Time{})
		if err := s.write(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		fmt.Println(n)
	}
}

// TestKilledWriter kills a process at random moments, also during its start. The file must have all
// finished writes, and all or nothing of the last one.
func TestKilledWriter(t *testing.T) {
	dir := t.TempDir()
	random := rand.New(rand.NewPCG(3, 4))
	last := 0
	for round := range 25 {
		cmd := exec.Command(os.Args[0])
		cmd.Env = append(os.Environ(), "LUAVS_TEST_WRITER="+dir)
		cmd.Stderr = t.Output()
		out, err := cmd.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		printed := 0
		if round%2 == 0 {
			fmt.Fscanf(out, "%d\n", &printed) // it has started, however long that took
		}
		time.AfterFunc(time.Duration(random.IntN(60))*time.Millisecond, func() { cmd.Process.Kill() })
		printed = max(printed, lastNumber(out))
		var killed *exec.ExitError
		if err := cmd.Wait(); !errors.As(err, &killed) || killed.Exited() {
			t.Fatalf("the writer: %v", err)
		}
		s, err := Open(dir, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		a, _ := s.Values("p").Get("a")
		b, _ := s.Values("p").Get("b")
		s.close()
		n, _ := strconv.Atoi(string(a))
		if string(a) != string(b) || n < max(printed, last) {
			t.Fatalf("kept %s and %s, after %d was written", a, b, max(printed, last))
		}
		last = n
	}
	if names := damagedFiles(t, dir); len(names) > 0 || last == 0 {
		t.Errorf("last number %d, damaged files %v", last, names)
	}
}

// lastNumber reads numbers until the end of a stream, and returns the last complete one.
func lastNumber(r io.Reader) (last int) {
	for {
		var n int
		if _, err := fmt.Fscanf(r, "%d\n", &n); err != nil {
			return last
		}
		last = n
	}
}
