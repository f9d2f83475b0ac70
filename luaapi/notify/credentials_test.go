package notify

import (
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"luavs/checks"
	"luavs/checks/checktest"
	"luavs/checks/credential"
)

func TestSecretFilesAreReadForEachMessage(t *testing.T) {
	file := credential.SecretFile{Path: filepath.Join(t.TempDir(), "secret")}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Got", r.Header.Get("Authorization"))
	}))
	defer server.Close()
	client := &http.Client{Transport: authTransport{checks.Auth{BearerFile: file}, server.Client().Transport}}
	r := &relay{}
	m := mailerFor(r.listen(t))
	m.user, m.passwordFile = "lb", file
	for _, secret := range []string{"first", "second"} {
		checktest.Write(t, file.Path, []byte(secret+"\n"))
		commands, _ := sendTo(t, r, m, Message{})
		wantText(t, commands, base64.StdEncoding.EncodeToString([]byte("\x00lb\x00"+secret)))
		res, err := client.Get(server.URL)
		if err != nil {
			t.Fatal(err)
		}
		res.Body.Close()
		wantText(t, res.Header.Get("Got"), "Bearer "+secret)
	}
}
