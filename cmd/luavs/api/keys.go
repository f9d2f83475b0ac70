package api

import (
	"cmp"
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

	"golang.org/x/time/rate"

	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
)

// The daemon keeps only the hashes of keys. A new API key or a revocation is confirmed only once it is on disk, and a
// long-lived key that is about to expire is a problem.

// maxKeys bounds the keys that are valid at once.
const maxKeys = 1000

// syncKeysWithin limits the wait for the disk, so that the reply comes before the request times out.
const syncKeysWithin = requestTimeout / 2

// rolePrefix precedes the hash under which a key with a role is saved. Releases that know no roles look for
// the bare hash, so after a downgrade such a key opens nothing, and can still be revoked.
const rolePrefix = "role:"

// Keys are the keys of the dashboard and the API. Only hashes of their secrets are known. Any goroutine may use them.
type Keys struct {
	url         string
	noDashboard bool
	saver       history.Saver

	mu     sync.Mutex
	byHash map[string]activeKey
}

// An activeKey is a key with the limit of its requests to the API.
type activeKey struct {
	savedKey
	requests *rate.Limiter
}

func activate(key savedKey) activeKey { return activeKey{key, rate.NewLimiter(keyRate, keyBurst)} }

// NewKeys returns the keys that a saver has saved, for the dashboard at a URL.
func NewKeys(url string, saver history.Saver) *Keys {
	k := &Keys{url: url, saver: saver, byHash: map[string]activeKey{}}
	for hash, text := range saver.Recall() {
		var key savedKey
		if json.Unmarshal(text, &key) == nil {
			k.byHash[hash] = activate(key)
		}
	}
	return k
}

// NewKeysWithoutDashboard returns the keys that a saver has saved, for a daemon that serves only the API.
func NewKeysWithoutDashboard(saver history.Saver) *Keys {
	k := NewKeys("", saver)
	k.noDashboard = true
	return k
}

func hashOf(secret string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(secret))) }

// Find returns the key with a secret, if it is valid now.
func (k *Keys) Find(secret string) (Key, bool) {
	key, valid := k.find(secret)
	return key.Key, valid
}

func (k *Keys) find(secret string) (key activeKey, valid bool) {
	hash := hashOf(secret)
	k.mu.Lock()
	defer k.mu.Unlock()
	key = cmp.Or(k.byHash[hash], k.byHash[rolePrefix+hash])
	return key, time.Now().Before(key.Until)
}

// A KeyRequest asks for the list of keys, after a change if it has one.
type KeyRequest struct {
	New    *Key   `json:"new,omitempty"`
	Revoke string `json:"revoke,omitempty"` // all keys with this name
}

// A KeyReply answers a [KeyRequest].
type KeyReply struct {
	URL  string `json:"url,omitempty"` // of the dashboard, with the secret of the new key
	Keys []Key  `json:"keys"`

	Secret string `json:"secret,omitempty"` // of a new key with a role
}

var errNoDashboard = errors.New("there is no dashboard: start luavs run with --dashboard 127.0.0.1:9755; if you did, its log says why")

var errUnsavedKey = errors.New("the key is not created, because a restart would lose it; repair the disk of --state, and try again")

var errUnsavedRevocation = errors.New("the key is revoked, but that is not saved; if the daemon restarts before it is, revoke the key again")

// Change carries out a request, and waits until the change is on the disk. Nil keys are those of a daemon with
// neither a dashboard nor an API.
func (k *Keys) Change(ctx context.Context, r KeyRequest) (reply KeyReply, err error) {
	hasDashboard := k != nil && !k.noDashboard
	switch {
	case r.New != nil && r.New.Role == "" && !hasDashboard:
		return reply, errNoDashboard
	case k == nil:
		return reply, errors.New("there is no dashboard and no API: start luavs run with --dashboard 127.0.0.1:9755 or --api 127.0.0.1:9756")
	}
	reply, err = k.apply(r)
	if err != nil || r == (KeyRequest{}) {
		return reply, err
	}
	err = k.sync(ctx)
	if err == nil {
		return reply, nil
	}
	// An unsaved link to the dashboard is no error: an operator needs one on a full disk too.
	var failures []error
	if r.Revoke != "" {
		failures = append(failures, fmt.Errorf("%w: %w", errUnsavedRevocation, err))
	}
	if reply.Secret != "" {
		k.withdraw(reply.Secret)
		reply = KeyReply{}
		failures = append(failures, fmt.Errorf("%w: %w", errUnsavedKey, err))
	}
	return reply, errors.Join(failures...)
}

// withdraw deletes a key with a role that nobody has received.
func (k *Keys) withdraw(secret string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	hash := rolePrefix + hashOf(secret)
	delete(k.byHash, hash)
	k.saver.Save(hash, nil)
}

// A syncer is a saver that writes in the background, and can wait for the disk.
type syncer interface {
	Sync(context.Context) error
}

// sync waits for the disk. The caller must not hold the lock, which every request with a key needs.
func (k *Keys) sync(ctx context.Context) error {
	saver, canWait := k.saver.(syncer)
	if !canWait {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, syncKeysWithin)
	defer cancel()
	return saver.Sync(ctx)
}

// apply carries out a request in memory, and hands the change to the saver.
func (k *Keys) apply(r KeyRequest) (reply KeyReply, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.drop(func(key Key) bool { return time.Now().After(key.Until) })
	if r.Revoke != "" && k.drop(func(key Key) bool { return key.Name == r.Revoke }) == 0 {
		return reply, fmt.Errorf("no key has the name %q; luavs key list shows all", r.Revoke)
	}
	if r.New != nil {
		reply, err = k.add(*r.New)
	}
	for _, key := range k.byHash {
		reply.Keys = append(reply.Keys, key.Key)
	}
	slices.SortFunc(reply.Keys, func(a, b Key) int { return a.Until.Compare(b.Until) })
	return reply, err
}

// add creates a key, and returns a reply with its secret.
func (k *Keys) add(key Key) (reply KeyReply, err error) {
	key.Name = textfmt.OneLine(key.Name)
	if err := key.validate(); err != nil {
		return reply, err
	}
	if len(k.byHash) >= maxKeys {
		return reply, fmt.Errorf("there are %d keys already; revoke some with luavs key revoke NAME", maxKeys)
	}
	random := make([]byte, 32)
	rand.Read(random)
	secret := base64.RawURLEncoding.EncodeToString(random)
	hash := hashOf(secret)
	if key.Role != "" {
		key.SeeOnly = key.Role != RoleOperate
		hash = rolePrefix + hash
		reply.Secret = secret
	}
	if !k.noDashboard {
		reply.URL = k.url + "#key=" + secret // browsers send no server what follows #
	}
	saved := savedKey{Key: key, Created: time.Now()}
	k.byHash[hash] = activate(saved)
	k.saver.Save(hash, saved)
	return reply, nil
}

func (k *Keys) drop(ended func(Key) bool) (n int) {
	for hash, key := range k.byHash {
		if ended(key.Key) {
			delete(k.byHash, hash)
			k.saver.Save(hash, nil)
			n++
		}
	}
	return n
}

// Keys lists, makes or revokes keys.
func (c *Client) Keys(ctx context.Context, r KeyRequest) (reply KeyReply, err error) {
	err = c.exchange(ctx, http.MethodPost, "/v1/keys", r, &reply)
	return reply, err
}

const (
	// minWatchedLifetime is the shortest lifetime of a key whose expiry is a problem. Shorter ones are meant to expire.
	minWatchedLifetime = 7 * 24 * time.Hour

	// expiredFor is how long an expired key remains a problem.
	expiredFor = 7 * 24 * time.Hour

	// usualLifetime is assumed for an API key that an earlier release has saved without its creation time.
	usualLifetime = 90 * 24 * time.Hour
)

// A savedKey is a key with what only the daemon needs to know of it.
type savedKey struct {
	Key
	Created time.Time `json:"created,omitzero"`
}

// Problems returns one for each name whose last key expires soon. Nil keys have none.
func (k *Keys) Problems(now time.Time) (all []problem.Problem) {
	if k == nil {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	last := map[string]savedKey{}
	for _, key := range k.byHash {
		if key.Until.After(last[key.Name].Until) {
			last[key.Name] = key.savedKey
		}
	}
	for _, name := range slices.Sorted(maps.Keys(last)) {
		all = append(all, last[name].expiry(now)...)
	}
	return all
}

func (k savedKey) expiry(now time.Time) []problem.Problem {
	isLiveAPIKey := k.Role != "" && !now.After(k.Until)
	mayBeShortLived := k.Created.IsZero() && !isLiveAPIKey
	created := cmp.Or(k.Created, k.Until.Add(-usualLifetime))
	if mayBeShortLived || k.Until.Sub(created) < minWatchedLifetime || now.Sub(k.Until) > expiredFor {
		return nil
	}
	return problem.ExpiryProblems(problem.KeyExpiring, fmt.Sprintf("the key %q", k.Name), created, k.Until, now)
}
