package gossip

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// half is half of the shortest secret.
var half = strings.Repeat("x", minSecret/2)

func keyOf(t *testing.T, secret string) (Key, error) {
	path := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(path, []byte(secret), 0o600); err != nil {
		t.Fatal(err)
	}
	return ReadKey(path)
}

func TestAKeyDependsOnAllButWhiteSpace(t *testing.T) {
	plain, err := keyOf(t, half+half)
	wrapped, _ := keyOf(t, half+"\r\n"+half+"\n")
	longer, _ := keyOf(t, half+half+"y")

	expect(t, "error for the shortest secret", err, nil)
	expect(t, "key with line breaks", wrapped, plain)
	expect(t, "a further byte changes the key", longer != plain, true)
}

func TestAShortSecretIsRefusedAndNotShown(t *testing.T) {
	_, err := keyOf(t, half+half[1:]+"\n")

	if err == nil || strings.Contains(err.Error(), half) {
		t.Errorf("got the error %v, want one without the secret", err)
	}
}
