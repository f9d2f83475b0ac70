package servertest

import (
	"os"
	"testing"
)

func TestWriteFillsInPlaceholdersExceptInPEM(t *testing.T) {
	const certificate = "-----BEGIN CERTIFICATE-----\nxDIRADDRPORT\n-----END CERTIFICATE-----\n"
	server := New(t, Nobody)
	for text, want := range map[string]string{"dir DIR": "dir " + server.Dir, certificate: certificate} {
		got, err := os.ReadFile(server.Write("file", text))
		if err != nil || string(got) != want {
			t.Errorf("got %q and the error %v, want %q", got, err, want)
		}
	}
}
