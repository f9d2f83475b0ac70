package daemon

import (
	"encoding/json"
	"net/netip"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/store"
	"luavs/ipvs"
	"luavs/ipvs/proxy"
)

// stateOfVersion1 is what released programs send. It must stay readable.
const stateOfVersion1 = `{"version": 1,
	"table": {"udp 127.77.9.1:7202": {
		"Scheduler": "mh", "SchedFlags": 8, "Persistence": 3600000000000, "Netmask": "255.255.255.0", "OnePacket": true, "ProxyProtocol": 1,
		"Destinations": [{"Addr": "127.0.0.1:7203", "Weight": 3, "UpperThreshold": 9, "Clients": {"10.0.1.0": 3600}}]}},
	"services": {"udp 127.77.9.1:7202": {"policy": "dns.lua", "name": "dns"}},
	"vips": [{"name": "floating", "state": "master"}]}`

// newSuccessor returns a daemon whose predecessor sends some states in turn.
func newSuccessor(t *testing.T, states ...string) *process {
	next := make(chan handOverState, len(states))
	for _, text := range states {
		var s handOverState
		must(t, json.Unmarshal([]byte(text), &s))
		next <- s
	}
	socket, stop, err := offerState(func() handOverState { return <-next })
	must(t, err)
	t.Cleanup(stop)
	ready, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	must(t, err)
	dataplane, err := proxy.New(proxy.Options{})
	must(t, err)
	t.Cleanup(func() { dataplane.Close() })
	return &process{
		log:         discardLog,
		proxy:       dataplane,
		vips:        vrrp.NewSet(vrrp.Options{Saver: store.Volatile().Records("yield")}),
		predecessor: predecessor{readyFile: ready, stateSocket: socket, isRelieved: make(chan struct{})},
	}
}

func TestASuccessorGetsTheTableAndTheClientsThatCameWhileItStarted(t *testing.T) {
	later := strings.Replace(stateOfVersion1, `"Clients": {`, `"Clients": {"10.0.2.0": 3600, `, 1)
	first := newSuccessor(t, stateOfVersion1, later)
	passedOn := first.predecessor.state(discardLog)
	first.inherit(passedOn)
	must(t, first.takeOver(t.Context()))

	second := newSuccessor(t)
	passedOn.Table = first.proxy.Snapshot()
	must(t, first.proxy.Close())
	second.inherit(passedOn)

	server := ipvs.Destination{Addr: netip.MustParseAddrPort("127.0.0.1:7203"), Weight: 3, UpperThreshold: 9}
	want := ipvs.Table{{
		Service: ipvs.Service{
			ServiceKey: ipvs.AddrKey(ipvs.UDP, netip.MustParseAddrPort("127.77.9.1:7202")),
			Scheduler:  "mh", SchedFlags: ipvs.SchedFlag1, Persistence: time.Hour,
			Netmask: netip.MustParseAddr("255.255.255.0"), OnePacket: true, ProxyProtocol: ipvs.ProxyProtocolNone,
		},
		Destinations: []ipvs.DestinationEntry{{Destination: server, Persistent: 2}},
	}}
	got, err := second.proxy.Table()
	must(t, err)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %#v\nwant %#v", got, want)
	}
}

func TestASuccessorStartsWithoutAStateOfAnotherVersion(t *testing.T) {
	p := newSuccessor(t, strings.Replace(stateOfVersion1, `"version": 1`, `"version": 2`, 1))

	p.inherit(p.predecessor.state(discardLog))

	must(t, p.takeOver(t.Context()))
	if got := p.proxy.Snapshot(); len(got) > 0 {
		t.Errorf("got the table %v, want none", got)
	}
}

func TestASuccessorLeavesUndeclaredServicesToTheCodeThatAddedThem(t *testing.T) {
	p := newSuccessor(t, stateOfVersion1)
	s := p.predecessor.state(discardLog)
	clear(s.Services)

	p.inherit(s)

	if got := p.proxy.Snapshot(); len(got) > 0 {
		t.Errorf("got the table %v, want none", got)
	}
}

func FuzzHandOverState(f *testing.F) {
	f.Add(stateOfVersion1)
	f.Add(stateOfVersion1[:len(stateOfVersion1)/2])
	f.Add(`{"version": 1, "vips": 7}`)
	f.Fuzz(func(t *testing.T, text string) {
		s, err := decodeState(strings.NewReader(text))
		if isZero := reflect.ValueOf(s).IsZero(); isZero != (err != nil) {
			t.Errorf("got %+v with the error %v", s, err)
		}
	})
}
