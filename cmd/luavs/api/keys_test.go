package api

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/engine/model/history"
	"luavs/engine/store"
)

var _ syncer = store.Records{} // the keeper that the daemon uses

// bufferedKeys is a saver whose changes reach the disk only with Sync.
type bufferedKeys struct {
	savedKeys
	disk    savedKeys
	failure error
}

func (b *bufferedKeys) Sync(context.Context) error {
	if b.failure == nil {
		b.disk = maps.Clone(b.savedKeys)
	}
	return b.failure
}

func TestKeysAreOnTheDiskBeforeTheReply(t *testing.T) {
	saver := &bufferedKeys{savedKeys: savedKeys{}}
	keys := NewKeys("", saver)
	secret := secretOf(t, keys, Key{Name: "ci", Role: RoleRead})
	if _, valid := NewKeys("", saver.disk).Find(secret); !valid {
		t.Error("a crash loses the new key")
	}
	if _, err := keys.Change(t.Context(), KeyRequest{Revoke: "ci"}); err != nil {
		t.Fatal(err)
	}
	if _, valid := NewKeys("", saver.disk).Find(secret); valid {
		t.Error("a crash brings back the revoked key")
	}
}

func TestOnAFullDiskOnlyALinkToTheDashboardIsCreated(t *testing.T) {
	saver := &bufferedKeys{savedKeys: savedKeys{}, failure: syscall.ENOSPC}
	keys := NewKeys("", saver)
	until := time.Now().Add(time.Hour)

	reply, err := keys.Change(t.Context(), KeyRequest{New: &Key{Name: "ci", Role: RoleRead, Until: until}})
	if !errors.Is(err, syscall.ENOSPC) || reply.Secret != "" || len(saver.savedKeys) > 0 {
		t.Errorf("a key for the API: got %+v and %v, with %d keys to save", reply, err, len(saver.savedKeys))
	}

	reply, err = keys.Change(t.Context(), KeyRequest{New: &Key{Name: "me", Until: until}})
	if err != nil || reply.URL == "" || len(reply.Keys) != 1 {
		t.Errorf("a link: got %+v and %v, want it as the only key", reply, err)
	}
}

func TestOnAFullDiskKeysWorkAndARevocationIsReportedAsUnsaved(t *testing.T) {
	saver := &bufferedKeys{savedKeys: savedKeys{}}
	keys := NewKeys("", saver)
	secret := secretOf(t, keys, Key{Name: "ci", Role: RoleRead})
	saver.failure = syscall.ENOSPC
	if _, valid := keys.Find(secret); !valid {
		t.Error("the new key is not valid")
	}
	reply := httptest.NewRecorder()
	postHandler("keys", keys.Change)(reply, httptest.NewRequest(http.MethodPost, "/v1/keys", strings.NewReader(`{"revoke": "ci"}`)))
	if reply.Code != http.StatusServiceUnavailable || !strings.Contains(reply.Body.String(), "no space left") {
		t.Errorf("got %d %s", reply.Code, reply.Body)
	}
	if _, valid := keys.Find(secret); valid {
		t.Error("the revoked key is still valid")
	}
}

func TestAKeyWithAnEmptyListOfServicesAllowsNone(t *testing.T) {
	web := history.Subject{Name: "web"}

	if web.IsWithin(Key{Services: &[]string{}}.Within()) {
		t.Error("a key with an empty list may use web")
	}
	if !web.IsWithin(Key{}.Within()) {
		t.Error("a key without a list may not use web")
	}
}
