package library_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
)

// A round of wrr has as many connections as the sum of the weights, and serves light servers only at its end.
func TestCanaryPolicyRoundsWeightsToKeepTheRoundShort(t *testing.T) {
	expectDecisions(t, canaryOver(`"5%"`, `policy.weighted(function(rs) return 80 + rs.weight end)`), []decisionCase{
		{"computed weights are rounded", "a1 b4 c9 e1", "", "a12 b13 c13 e2"},
	})
	expectDecisions(t, `policy.canary { share = "5%", tag = "e" }`, []decisionCase{
		{"configured weights are rounded if the round is long", "a100 b99 e100", "", "a19 b19 e2"},
		{"a round of 980 is not", "a24 b25 e1", "", "a456 b475 e49"},
		{"a round of 1020 is", "a25 b26 e1", "", "a19 b19 e2"},
	})
	const weightsAsText = `function(vs) return { { vs.servers[1], weight = "2" }, { vs.servers[2], weight = "1" } } end`
	expectDecisions(t, canaryOver(`"25%"`, weightsAsText), []decisionCase{
		{"a weight may be a string, as the labels of registries are", "a1 e1", "", "a3 e1"},
	})
}

// A canarySite has the weights that policy.canary gets. The first ones are those of the canaries.
type canarySite struct {
	share        int // in parts of allShares
	canaries     int
	weights      []int
	isConfigured bool
}

const allShares = 10_000

func TestRoundingKeepsTheShareOfCanariesAndTheProportionsWithinGroups(t *testing.T) {
	const sitesPerShare = 150
	random := rand.New(rand.NewPCG(1, 1))
	rounded := map[bool]int{}
	for _, share := range []int{25, 100, 500, 1000, 2500, 3300, 5000, 9900} {
		service := loadLetterService(t, fmt.Sprintf(`policy = policy.canary { share = "%g%%" }`, float64(share)*100/allShares))
		for range sitesPerShare {
			site := drawCanarySite(random, share)
			exact := site.exactWeights()
			if slices.Max(exact) > math.MaxUint16 {
				continue // Such weights may have to be scaled down, which cannot keep the share exact.
			}

			got := site.decide(t, service)

			if fault := site.faultOf(got, exact); fault != "" {
				t.Errorf("%+v became %v: %s", site, got, fault)
			}
			if !slices.Equal(got, exact) {
				rounded[site.isConfigured]++
			}
		}
	}
	if min(rounded[true], rounded[false]) < sitesPerShare/2 {
		t.Errorf("only %d sites with configured weights and %d with computed ones were rounded", rounded[true], rounded[false])
	}
}

func drawCanarySite(random *rand.Rand, share int) canarySite {
	pick := func(choices ...int) int { return choices[random.IntN(len(choices))] }
	site := canarySite{share: share, canaries: pick(1, 1, 2, 3), isConfigured: random.IntN(2) == 0}
	lowest, spread := pick(1, 9, 80, 99), pick(0, 1, 10, 100)
	for range site.canaries + pick(1, 2, 7, 20) {
		site.weights = append(site.weights, lowest+random.IntN(spread+1))
	}
	return site
}

// decide returns the weights that the policy gives the servers, in their order.
func (s canarySite) decide(t *testing.T, service model.Service) (weights []int) {
	t.Helper()
	view := &model.ServiceView{Spec: service.Spec, Settled: true}
	for i, weight := range s.weights {
		server := &model.ServerView{State: model.StateUp, Since: time.Now(), Service: service.Spec.ServiceKey, Configured: weight}
		server.Destination = ipvs.Destination{Addr: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 1, 0, byte(i + 1)}), 80), Weight: weight}
		if !s.isConfigured {
			server.Configured = 1000
		}
		tags, err := model.NewTags(map[string]any{"canary": i < s.canaries})
		if err != nil {
			t.Fatal(err)
		}
		server.Tags = tags
		view.Servers = append(view.Servers, server)
	}
	for _, member := range mustDecide(t, service, view).Members {
		weights = append(weights, member.Weight)
	}
	return weights
}

// exactWeights returns the smallest weights that have the share and all proportions exactly.
func (s canarySite) exactWeights() []int {
	exact := slices.Clone(s.weights)
	divisor := 0
	for i := range exact {
		if i < s.canaries {
			exact[i] *= sumOf(s.weights[s.canaries:]) * s.share
		} else {
			exact[i] *= sumOf(s.weights[:s.canaries]) * (allShares - s.share)
		}
		divisor = greatestCommonDivisor(divisor, exact[i])
	}
	for i := range exact {
		exact[i] /= divisor
	}
	return exact
}

// faultOf says which promise the policy's weights break, or returns "".
func (s canarySite) faultOf(got, exact []int) string {
	round, exactRound := sumOf(got), sumOf(exact)
	switch {
	case slices.Equal(got, exact):
		return ""
	case s.isConfigured && exactRound <= 1000:
		return "configured weights with a short round are rounded"
	case 2*round >= exactRound:
		return "the rounding does not halve the round"
	case sumOf(got[:s.canaries])*allShares != round*s.share:
		return "the share is not exact"
	}
	for i := range got {
		ratio := float64(got[i]*exactRound) / float64(exact[i]*round)
		if math.Abs(ratio-1) > 0.1 {
			return fmt.Sprintf("server %d gets %.2f times its share", i+1, ratio)
		}
	}
	return ""
}

func sumOf(weights []int) (sum int) {
	for _, weight := range weights {
		sum += weight
	}
	return sum
}

func greatestCommonDivisor(a, b int) int {
	for b > 0 {
		a, b = b, a%b
	}
	return a
}
