package discovery

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"luavs/internal/testkit/servertest"
)

// A nameServer has two addresses for web.example, and replies to other names with SERVFAIL.
type nameServer struct {
	ttl     uint32
	code    atomic.Int32 // of replies for web.example
	queries atomic.Int32
}

// forgetHosts must follow a test that resolves names, because the name server of another may get the same port.
func forgetHosts() {
	knownHosts.mu.Lock()
	defer knownHosts.mu.Unlock()
	clear(knownHosts.hosts)
}

func (n *nameServer) start(t *testing.T) Names {
	t.Cleanup(forgetHosts)
	return Names{Resolver: servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, data []byte) {
		var m dnsmessage.Message
		if err := m.Unpack(data); err != nil {
			t.Error(err)
			return
		}
		n.queries.Add(1)
		m.Response = true
		m.RCode = dnsmessage.RCode(n.code.Load())
		q := m.Questions[0]
		if q.Name.String() != "web.example." {
			m.RCode = dnsmessage.RCodeServerFailure
		}
		for i := byte(2); i > 0 && m.RCode == dnsmessage.RCodeSuccess; i-- {
			header := dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class, TTL: n.ttl}
			body := &dnsmessage.AResource{A: [4]byte{192, 0, 2, i}}
			m.Answers = append(m.Answers, dnsmessage.Resource{Header: header, Body: body})
		}
		wire, _ := m.Pack()
		s.WriteToUDPAddrPort(wire, from)
	})}
}

// fileWith returns a source that reads a list, and may show it.
func fileWith(t *testing.T, text string, names Names) PrivateFile {
	path := filepath.Join(t.TempDir(), "list.json")
	write(t, path, text)
	return PrivateFile{File: File{path}, Names: names}
}

const twoAddresses = "192.0.2.1:80*1(web.example) 192.0.2.2:80*1(web.example)"

func TestHostNamesAreCachedForTenSecondsAtMost(t *testing.T) {
	server := &nameServer{ttl: 600}
	file := fileWith(t, `["web.example:80"]`, server.start(t))
	if keep := listed(t, file, twoAddresses).TTL; keep != 10*time.Second {
		t.Errorf("the list is valid for %v, want 10s", keep)
	}
	listed(t, file, twoAddresses)
	if n := server.queries.Load(); n != 1 {
		t.Errorf("%d queries, want 1", n)
	}
}

func TestAFailedLookupKeepsTheLastAddresses(t *testing.T) {
	server := &nameServer{}
	file := fileWith(t, `["web.example:80", "other.example", "::1"]`, server.start(t))
	skipped(t, listed(t, file, twoAddresses+" [::1]:0*1"), "other.example: resolver")
	server.code.Store(int32(dnsmessage.RCodeRefused))
	skipped(t, listed(t, file, twoAddresses+" [::1]:0*1"), "REFUSED; keeping its last addresses", "SERVFAIL")
}

func TestANameThatIsGoneLosesItsAddresses(t *testing.T) {
	server := &nameServer{}
	file := fileWith(t, `["web.example:80"]`, server.start(t))
	listed(t, file, twoAddresses)
	server.code.Store(int32(dnsmessage.RCodeNameError))
	listing := listed(t, file, "")
	skipped(t, listing, "web.example: the name has no address of type A")
	if listing.Renew != nil {
		t.Error("got a renewal, want a poll that can find the replacement")
	}
}

func TestOnlyAListOfNamesThatDoNotExistHasVanished(t *testing.T) {
	server := &nameServer{}
	server.code.Store(int32(dnsmessage.RCodeNameError))
	names := server.start(t)
	gone := Entry{Host: "web.example"}
	for name, tt := range map[string]struct {
		entries Entries
		want    bool
	}{
		"only such a name":      {Entries{List: []Entry{gone}}, true},
		"also an address":       {Entries{List: []Entry{gone, {}}}, false},
		"also a failed lookup":  {Entries{List: []Entry{gone, {Host: "other.example"}}}, false},
		"also an invalid entry": {Entries{List: []Entry{gone}, Skipped: []string{"entry 2"}}, false},
		"no entry":              {Entries{}, false},
	} {
		tt.entries.Names = names

		if got := tt.entries.Resolve(t.Context()).Vanished; got != tt.want {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

func TestWithoutLookups(t *testing.T) {
	server := &nameServer{}
	_, err := fileWith(t, `["web.example:80"]`, server.start(t)).List(WithoutLookups(t.Context()))
	compare(t, "", err, "! not resolved in a simulation")
	if n := server.queries.Load(); n != 0 {
		t.Errorf("%d queries, want none", n)
	}
}

func TestResolveGivesTheReasonInsteadOfAPart(t *testing.T) {
	entries := Entries{List: []Entry{{}, {Host: "web.example"}}, Names: new(nameServer).start(t)}

	listing := entries.Resolve(WithoutLookups(t.Context()))

	compare(t, brief(listing.Members), nil, "")
	skipped(t, listing, "not resolved in a simulation")
}

func TestAListFromDNSIsValidForItsTTL(t *testing.T) {
	for ttl, want := range map[uint32]string{0: "1ns", 60: "1m0s"} {
		server := &nameServer{ttl: ttl}
		source := DNS{Name: "web.example", Type: "A", Port: 80, Resolver: server.start(t).Resolver}

		listing := listed(t, source, "192.0.2.1:80*1 192.0.2.2:80*1")

		compare(t, listing.TTL.String(), nil, want)
	}
}

func TestTheShortestTTLCounts(t *testing.T) {
	compare(t, shorter(time.Second, time.Minute).String(), nil, "1s")
	compare(t, shorter(time.Minute, time.Second).String(), nil, "1s")
}

func TestNewNamesAreLookedUpFirstAndFailedOnesLast(t *testing.T) {
	t.Cleanup(forgetHosts)
	now := time.Now()
	var names Names
	knownHosts.put(names, "failed", host{expires: now, err: errNoAddress})
	knownHosts.put(names, "expired", host{expires: now})
	knownHosts.put(names, "fresh", host{expires: now.Add(1)})

	due := names.due([]string{"failed", "expired", "fresh", "new"}, now)

	compare(t, fmt.Sprint(due), nil, "[new expired failed]")
}

func TestTheCacheForgetsTheNamesThatWereUsedLongestAgo(t *testing.T) {
	cache := hostCache{hosts: map[hostKey]host{{name: "used"}: {}, {name: "unused"}: {}}}
	cache.get(Names{}, []string{"used"})

	cache.forgetOldest(1)

	left := cache.get(Names{}, []string{"used", "unused"})
	compare(t, fmt.Sprint(slices.Collect(maps.Keys(left))), nil, "[used]")
}

func TestARenewalAsksOnlyTheNameServer(t *testing.T) {
	server := &nameServer{}
	file := fileWith(t, `[{"targets": ["web.example:80", "other.example:80"]}]`, server.start(t))
	first, err := file.List(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	write(t, file.Path, "{")
	server.code.Store(int32(dnsmessage.RCodeRefused))
	queries := server.queries.Load()

	got, err := first.Renew(t.Context())

	if err != nil || len(got.Skipped) != 2 || !got.Lenient || got.Renew == nil {
		t.Errorf("got %+v and the error %v, want a lenient, renewable list that reports both names", got, err)
	}
	if server.queries.Load() == queries {
		t.Error("got no query for the expired name, want one")
	}
}

func TestANameWithoutAnAnswerIsUnresolved(t *testing.T) {
	server := &nameServer{}
	server.code.Store(int32(dnsmessage.RCodeNameError))
	file := fileWith(t, `["web.example", "a.example.", {"addr": "b.example", "name": "b"}, "::1"]`, server.start(t))

	got := listed(t, file, "[::1]:0*1").Unresolved

	if want := (map[string]bool{"a.example": true, "b": true}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
