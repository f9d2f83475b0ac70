package discovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/etcd"
	"luavs/engine/model"
)

func etcdKey(key, value string) etcd.Entry {
	return etcd.Entry{Key: key, Value: []byte(value), Created: 1}
}

func TestTheValuesOfEtcdKeys(t *testing.T) {
	longest := "::2" + strings.Repeat(" ", maxEtcdValue-3)
	for _, tt := range []struct{ name, value, want string }{
		{"an address", " ::2\n", "[::2]:0*1(::1)"},
		{"a string", `"::2"`, "[::2]:0*1(::1)"},
		{"an object", `{"addr": "::2", "name": "web"}`, "[::2]:0*1(web)"},
		{"nothing", "", "[::1]:0*1(::1)"},
		{"invalid JSON", "{", `! key "::1": not valid JSON`},
		{"the longest", longest, "[::2]:0*1(::1)"},
		{"a longer one", longest + " ", "! larger than 65536 bytes"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var source Etcd
			servers := etcdServers{}

			must(t, source.apply(t.Context(), servers, []etcd.Entry{etcdKey("::1", tt.value)}))
			listing, err := source.listing(t.Context(), servers)

			must(t, err)
			compare(t, brief(listing.Members), Entries{Skipped: listing.Skipped}.Strict(), tt.want)
		})
	}
}

func TestAListIsPublishedAtFirstAndAfterEachChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		changes := newEtcdChanges([]etcd.Entry{etcdKey("a", "::1")})
		time.AfterFunc(time.Second, func() { changes.add([]etcd.Entry{etcdKey("b", "::2")}) })
		time.AfterFunc(2*time.Second, func() { changes.add([]etcd.Entry{{Key: "a"}}) })
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var lists []string
		publish := func(l model.Listing, _ error) { lists = append(lists, brief(l.Members)) }

		err := new(Etcd).follow(ctx, changes, publish)

		compare(t, "", err, "! deadline exceeded")
		compare(t, strings.Join(lists, "; "), nil, "[::1]:0*1(a); [::1]:0*1(a) [::2]:0*1(b); [::2]:0*1(b)")
	})
}

func TestAnInterruptedDecoderSkipsNoKey(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	source := Etcd{Decode: func(context.Context, string, []byte) (*Entry, error) {
		cancel()
		return nil, errors.New("interrupted")
	}}

	err := source.apply(ctx, etcdServers{}, []etcd.Entry{etcdKey("a", "::1")})

	compare(t, "", err, "! context canceled")
}

func TestWaitingChangesAreLimited(t *testing.T) {
	const size = 64 << 10
	key := etcdKey("a", strings.Repeat("x", size-1))
	changes := newEtcdChanges(nil)
	must(t, changes.add(slices.Repeat([]etcd.Entry{key}, maxWaitingBytes/size)))

	compare(t, "", changes.add([]etcd.Entry{{Key: "b"}}), "! more than 64 MB of changes are waiting")

	compare(t, fmt.Sprint(len(changes.take()), " keys"), nil, "2 keys")
	must(t, changes.add([]etcd.Entry{key}))
}
