package admin

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"luavs/checks"
	"luavs/engine/journal"
)

// maxKeys bounds the keys that are valid at once.
const maxKeys = 1000

// A Key opens the dashboard.
type Key struct {
	Name    string    `json:"name"` // what its holder says; no proof
	SeeOnly bool      `json:"see_only,omitempty"`
	Until   time.Time `json:"until"`
}

// Keys are the keys of a dashboard. Only hashes of their secrets are known. Any goroutine may use them.
type Keys struct {
	url    string
	keeper journal.Keeper

	mu     sync.Mutex
	byHash map[string]Key
}

// NewKeys returns the keys that a keeper has saved, for the dashboard at a URL.
func NewKeys(url string, keeper journal.Keeper) *Keys {
	k := &Keys{url: url, keeper: keeper, byHash: map[string]Key{}}
	for hash, text := range keeper.Recall() {
		var key Key
		if json.Unmarshal(text, &key) == nil {
			k.byHash[hash] = key
		}
	}
	return k
}

func hashOf(secret string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(secret))) }

// Find returns the key with a secret, if it is valid now.
func (k *Keys) Find(secret string) (Key, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	key := k.byHash[hashOf(secret)]
	return key, time.Now().Before(key.Until)
}

// A KeyRequest asks for the list of keys, after a change if it has one.
type KeyRequest struct {
	New    *Key   `json:"new,omitempty"`
	Revoke string `json:"revoke,omitempty"` // all keys with this name
}

// A KeyReply answers a [KeyRequest].
type KeyReply struct {
	URL  string `json:"url,omitempty"` // with the secret of the new key
	Keys []Key  `json:"keys"`
}

// Change carries out a request. Nil keys are those of a daemon without a dashboard.
func (k *Keys) Change(_ context.Context, r KeyRequest) (reply KeyReply, err error) {
	if k == nil {
		return reply, errors.New("there is no dashboard: start luavs run with --dashboard 127.0.0.1:9755; if you did, its log says why")
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.drop(func(key Key) bool { return time.Now().After(key.Until) })
	if r.Revoke != "" && k.drop(func(key Key) bool { return key.Name == r.Revoke }) == 0 {
		return reply, fmt.Errorf("no key has the name %q; luavs dashboard --list shows all", r.Revoke)
	}
	if r.New != nil {
		reply.URL, err = k.add(*r.New)
	}
	reply.Keys = slices.SortedFunc(maps.Values(k.byHash), func(a, b Key) int { return a.Until.Compare(b.Until) })
	return reply, err
}

func (k *Keys) add(key Key) (url string, err error) {
	if key.Name = checks.OneLine(key.Name); key.Name == "" {
		return "", errors.New("a key needs a name: luavs dashboard --as NAME")
	}
	if len(k.byHash) >= maxKeys {
		return "", fmt.Errorf("there are %d keys already; end some with luavs dashboard --revoke NAME", maxKeys)
	}
	random := make([]byte, 32)
	rand.Read(random)
	secret := base64.RawURLEncoding.EncodeToString(random)
	k.byHash[hashOf(secret)] = key
	k.keeper.Keep(hashOf(secret), key)
	return k.url + "#key=" + secret, nil // browsers send no server what follows #
}

func (k *Keys) drop(ended func(Key) bool) (n int) {
	for hash, key := range k.byHash {
		if ended(key) {
			delete(k.byHash, hash)
			k.keeper.Keep(hash, nil)
			n++
		}
	}
	return n
}

// Keys lists, makes or revokes keys of the dashboard.
func (c *Client) Keys(ctx context.Context, r KeyRequest) (reply KeyReply, err error) {
	err = c.exchange(ctx, http.MethodPost, "/v1/keys", r, &reply)
	return reply, err
}
