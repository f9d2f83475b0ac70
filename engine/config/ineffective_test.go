package config

import (
	"fmt"
	"net/netip"
	"regexp"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// An edit changes one setting of a virtual server, of its first real server, or of the director.
type edit func(*subject)

// hintsAfter edits a virtual server that needs no hint: TCP and wrr, with two remote servers of weight 100.
func hintsAfter(edits []edit) []string {
	s := subject{Service: &model.Service{Spec: ipvs.Service{ServiceKey: ipvstest.VIP(1), Scheduler: "wrr"}}}
	s.Sysctls.ExpireFlows = true
	s.Has = func(addr netip.Addr) bool { return addr.String() == "192.0.2.1" }
	weights(100, 100)(&s)
	for _, apply := range edits {
		apply(&s)
	}
	return IneffectiveSettings(s.Service, s.servers, s.HintDirector)
}

// weights replaces the servers with web1, web2 and so on.
func weights(all ...int) edit {
	return func(s *subject) {
		s.servers = nil
		for i, weight := range all {
			declared := &model.Server{Name: fmt.Sprint("web", i+1)}
			declared.Destination.Addr = ipvstest.RIP(i + 1)
			s.servers = append(s.servers, HintServer{Server: declared, Weight: weight})
		}
	}
}

func scheduler(name string) edit { return func(s *subject) { s.Spec.Scheduler = name } }

func address(addr string) edit {
	return func(s *subject) { s.servers[0].Destination.Addr = netip.MustParseAddrPort(addr) }
}

func vip(addr string) edit {
	return func(s *subject) { s.Spec.Addr = netip.MustParseAddrPort(addr) }
}

func observe(percent float64) edit {
	return func(s *subject) { s.Observe = &model.Observe{Percent: percent} }
}

func degraded(advice check.Advice) edit {
	return func(s *subject) { s.servers[0].Checks = []model.Check{{Degraded: advice}} }
}

func advised(advice ...check.Advice) edit {
	return func(s *subject) { s.servers[0].Advice = advice }
}

func wildcard(s *subject)     { s.Spec.Addr = netip.MustParseAddrPort("0.0.0.0:80") }
func udp(s *subject)          { s.Spec.Protocol = ipvs.UDP }
func fwmark(s *subject)       { s.Spec.FWMark = 1 }
func onePacket(s *subject)    { s.Spec.OnePacket = true }
func fallback(s *subject)     { s.Spec.SchedFlags = ipvs.SchedFlag1 }
func sip(s *subject)          { s.Spec.PE = "sip" }
func persistent(s *subject)   { s.Spec.Persistence = time.Minute }
func source(s *subject)       { s.Sources = []model.Discovery{{}} }
func selectsOne(s *subject)   { s.DeciderTraits.SelectsOne = true }
func policyWeighs(s *subject) { s.DeciderTraits.SetsWeights = true }
func jobWeighs(s *subject)    { s.CodeTraits.SetsWeights, s.CodeTraits.AssignsWeights = true, true }
func checkWeighs(s *subject)  { s.CodeTraits.SetsWeights = true }
func jobAdds(s *subject)      { s.CodeTraits.AddsServers = true }
func slowStart(s *subject)    { s.servers[0].SlowStart = time.Minute }
func holdDown(s *subject)     { s.servers[0].HoldDown.Base = time.Minute }
func checked(s *subject)      { s.servers[0].Checks = []model.Check{{}} }
func threshold(s *subject)    { s.servers[0].Destination.UpperThreshold = 1 }
func local(s *subject)        { s.servers[0].Destination.Forward = ipvs.Local }
func keepsFlows(s *subject)   { s.Sysctls.ExpireFlows = false }
func proxy(s *subject)        { s.Sysctls.Proxy = true }
func syncs(s *subject)        { s.Syncs = true }

var half = check.Advice{Kind: check.ScaleWeight, Value: 50}

func TestASettingWithoutEffectGetsOneHint(t *testing.T) {
	rr := scheduler("rr")
	editsByPattern := map[string][]edit{
		"hashes the VIP":                   {scheduler("dh")},
		"sed sends all datagrams":          {udp, onePacket, scheduler("sed")},
		"never count as active":            {udp, scheduler("sed")},
		"^scheduler_flags":                 {fallback},
		"only over UDP":                    {sip},
		"without persistence":              {sip, udp},
		"by the policy.*wrr$":              {rr, policyWeighs},
		"different weights":                {rr, weights(1, 2)},
		"^degraded_weight.*wrr$":           {rr, degraded(half)},
		"^degraded_weight.*above 1":        {rr, weights(1, 1), degraded(half)},
		"^degraded_weight.* web1, because": {weights(1, 1), degraded(half), advised(half)},
		"from a check.* web1, because":     {weights(1, 1), advised(half)},
		"^slow_start.*only server":         {weights(100), slowStart},
		"^slow_start.*all clients":         {selectsOne, slowStart},
		"^slow_start.*wrr$":                {rr, slowStart},
		"^slow_start.* web1, because":      {weights(1, 1), slowStart},
		"^hold_down":                       {holdDown},
		"^upper_threshold":                 {udp, onePacket, threshold},
		"only TCP":                         {udp, observe(50)},
		"fewer than two":                   {weights(100), observe(100)},
		"49% of 2 servers":                 {observe(49)},
		"template=1$":                      {observe(50), persistent},
		"template=1 .*nodest_conn=1":       {observe(50), persistent, keepsFlows},
		"already connecting":               {observe(50), keepsFlows},
		"web1 to the director":             {local},
		"web1, because.*link-local":        {address("[fe80::1]:80")},
		"IPVS has no wildcard":             {wildcard},
		"127.0.0.9 cannot reach web2,":     {vip("127.0.0.9:80"), address("127.0.0.1:81")},
		"::1 cannot reach web1, web2":      {vip("[::1]:80")},
		"web1 or the sync":                 {address("[2001:db8::1]:80"), syncs},
	}
	for pattern, edits := range editsByPattern {
		got := hintsAfter(edits)
		if len(got) != 1 || !regexp.MustCompile(pattern).MatchString(got[0]) {
			t.Errorf("got %q, want one hint that matches %q", got, pattern)
		}
	}
}

// The code of a check does not show whether it computes a weight or a percentage, but its advice does.
func TestAComputedPercentageOfWeightOneGetsAHint(t *testing.T) {
	for name, tt := range map[string]struct {
		edits   []edit
		hasHint bool
	}{
		"alone":                      {[]edit{advised(half)}, true},
		"with a degraded_weight":     {[]edit{advised(half), degraded(half)}, true},
		"of a weight that is 1 too":  {[]edit{advised(half, check.Advice{Kind: check.SetWeight, Value: 1})}, true},
		"of another check's weight":  {[]edit{advised(half, check.Advice{Kind: check.SetWeight, Value: 2})}, false},
		"of what another check adds": {[]edit{advised(half, check.Advice{Kind: check.AddWeight, Value: 1})}, false},
		"of a larger percentage":     {[]edit{advised(half, check.Advice{Kind: check.ScaleWeight, Value: 200})}, false},
		"of a weight that code sets": {[]edit{advised(half), jobWeighs}, false},
	} {
		got := hintsAfter(append([]edit{weights(1, 1), checkWeighs}, tt.edits...))
		if hasHint := len(got) > 0; hasHint != tt.hasHint {
			t.Errorf("%s: got %q, want a hint: %v", name, got, tt.hasHint)
		}
	}
}

func TestASettingWithAnEffectGetsNoHint(t *testing.T) {
	rr := scheduler("rr")
	tests := map[string][]edit{
		"dh with an fwmark":                {scheduler("dh"), fwmark},
		"dh with one server":               {scheduler("dh"), weights(100)},
		"one_packet with wrr":              {udp, onePacket},
		"wlc with one_packet in the proxy": {proxy, udp, onePacket, scheduler("wlc")},
		"sed with UDP in the proxy":        {proxy, udp, scheduler("sed")},
		"a threshold in the proxy":         {proxy, udp, onePacket, threshold},
		"sed with one server":              {udp, onePacket, scheduler("sed"), weights(100)},
		"sed with TCP":                     {scheduler("sed")},
		"a flag of mh":                     {scheduler("mh"), fallback},
		"pe with UDP":                      {sip, persistent, udp},
		"pe with an fwmark":                {sip, persistent, fwmark},
		"weights with wrr":                 {weights(1, 2), policyWeighs, jobWeighs, degraded(half)},
		"rr with weight 0":                 {rr, weights(0, 5, 5)},
		"rr with weights as priorities":    {rr, weights(1, 2), selectsOne},
		"rr with a check":                  {rr, checked},
		"a share of 0%":                    {weights(1, 1), advised(check.Advice{Kind: check.ScaleWeight})},
		"a share of 100%":                  {weights(1, 1), advised(check.Advice{Kind: check.ScaleWeight, Value: 100})},
		"an absolute weight":               {weights(1, 1), advised(check.Advice{Kind: check.SetWeight, Value: 50})},
		"slow_start at weight 2":           {weights(2, 1), slowStart},
		"slow_start alone with ovf":        {weights(100), slowStart, scheduler("ovf")},
		"slow_start with a source":         {weights(100), slowStart, source},
		"slow_start with added servers":    {weights(100), slowStart, jobAdds},
		"hold_down with a check":           {holdDown, checked},
		"hold_down with a source":          {holdDown, source},
		"a threshold":                      {threshold},
		"observe of one server in two":     {observe(50)},
		"observe with a source":            {observe(10), source},
		"observe without servers":          {observe(10), weights()},
		"observe with the proxy":           {observe(50), keepsFlows, proxy},
		"local on loopback":                {local, address("127.0.0.1:80")},
		"local on the VIP":                 {local, address(ipvstest.VIP(1).Addr.String())},
		"local on the director":            {local, address("192.0.2.1:80")},
		"a wildcard with the proxy":        {wildcard, proxy},
		"loopback with the proxy":          {vip("127.0.0.1:80"), proxy},
		"loopback to the director":         {vip("127.0.0.1:80"), weights(100), address("192.0.2.1:80")},
		"link-local with the proxy":        {address("[fe80::1]:80"), proxy},
		"mixed families without sync":      {address("[2001:db8::1]:80")},
		"sync within one family":           {syncs},
	}
	for name, edits := range tests {
		if got := hintsAfter(edits); len(got) > 0 {
			t.Errorf("%s: got %q, want no hint", name, got)
		}
	}
}
