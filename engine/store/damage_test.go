package store

import (
	"bufio"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"
)

// sampleFile returns the bytes of a state file with a number of services, and as many values. A hundred of them fill
// more than one page of bbolt.
func sampleFile(t testing.TB, count int) []byte {
	t.Helper()
	changes := map[entry]any{}
	for i := range count {
		changes[entry{bucketServices, vip(i).String()}] = serviceOf("a.lua")
		changes[entry{bucketValues, "a.lua" + keySeparator + strconv.Itoa(i)}] = value{JSON: []byte("1")}
	}
	entries := content{}
	entries.apply(changes)

	dir := t.TempDir()
	file, err := create(filepath.Join(dir, fileName), entries)
	must(t, err)
	file.close()
	return readStateFile(t, dir)
}

// FuzzReadFile overwrites one part of a state file. Reading it must then succeed or report damage, and never panic.
func FuzzReadFile(f *testing.F) {
	intact := sampleFile(f, 8)
	path := filepath.Join(f.TempDir(), fileName)
	f.Add(uint32(8192), []byte{1})

	f.Fuzz(func(t *testing.T, offset uint32, replacement []byte) {
		data := slices.Clone(intact)
		copy(data[int(offset)%len(data):], replacement)
		must(t, os.WriteFile(path, data, 0o600))
		s := &Store{values: map[string]*Values{}}

		err := s.parse(path)

		if err != nil && !errors.Is(err, errDamaged) {
			t.Errorf("got %v, want no error or errDamaged", err)
		}
	})
}

// writerVariable makes the test binary write to the state directory that it names, instead of running tests.
const writerVariable = "LUAVS_TEST_WRITER"

func TestMain(m *testing.M) {
	if dir := os.Getenv(writerVariable); dir != "" {
		err := writeForever(dir)
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	m.Run()
}

// writeForever keeps counting from the number that is saved. It saves each number under the names "a" and "b" in one
// write, and prints it once it is on disk. It returns only if it fails.
func writeForever(dir string) error {
	s, err := Open(dir, slog.New(slog.NewTextHandler(os.Stderr, nil)))
	if err != nil {
		return err
	}
	for n := savedNumber(s, "a") + 1; ; n++ {
		encoded := []byte(strconv.Itoa(n))
		s.Values("p").Set("a", encoded, noExpiry)
		s.Values("p").Set("b", encoded, noExpiry)
		if err := s.write(); err != nil {
			return err
		}
		fmt.Println(n)
	}
}

// savedNumber returns the number that writeForever has saved under a name, or 0 if there is none.
func savedNumber(s *Store, name string) int {
	encoded, _ := s.Values("p").Get(name)
	n, _ := strconv.Atoi(string(encoded))
	return n
}

func TestAKilledProcessLeavesAllFinishedWritesAndNoPartialOne(t *testing.T) {
	dir := t.TempDir()
	random := rand.New(rand.NewPCG(3, 4))

	written := 0
	for round := range 25 {
		// Every other round waits for a first write, so that even a slow machine kills some writers after their start.
		awaitFirstWrite := round%2 == 0
		delay := time.Duration(random.IntN(60)) * time.Millisecond
		printed := runAndKillWriter(t, dir, awaitFirstWrite, delay)
		written = max(written, printed)

		s, err := Open(dir, discardLog)
		must(t, err)
		a, b := savedNumber(s, "a"), savedNumber(s, "b")
		s.close()

		if a != b {
			t.Fatalf("round %d: got the numbers %d and %d, want the same one twice", round, a, b)
		}
		if a < written {
			t.Fatalf("round %d: got the number %d, want at least %d, which was on disk", round, a, written)
		}
		written = a
	}

	if written == 0 {
		t.Error("no writer has saved a number, want some to")
	}
	if got := damagedFiles(t, dir); len(got) > 0 {
		t.Errorf("got the damaged files %v, want none", got)
	}
}

// runAndKillWriter runs writeForever in another process, and kills it after a delay. It returns the last number that
// the process has printed, or 0.
func runAndKillWriter(t *testing.T, dir string, awaitFirstWrite bool, delay time.Duration) (printed int) {
	t.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), writerVariable+"="+dir)
	cmd.Stderr = t.Output()
	stdout, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())

	lines := bufio.NewScanner(stdout)
	if awaitFirstWrite {
		lines.Scan()
		printed, _ = strconv.Atoi(lines.Text())
	}
	time.AfterFunc(delay, func() { cmd.Process.Kill() })
	for lines.Scan() {
		printed, _ = strconv.Atoi(lines.Text())
	}

	err = cmd.Wait()
	var exit *exec.ExitError
	wasKilled := errors.As(err, &exit) && !exit.Exited()
	if !wasKilled {
		t.Fatalf("the writer ended with %v, want it to be killed", err)
	}
	return printed
}
