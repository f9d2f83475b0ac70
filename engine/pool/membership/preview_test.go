package membership

import (
	"context"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

type fixedList model.Listing

func (l fixedList) List(context.Context) (model.Listing, error) { return model.Listing(l), nil }

func TestAWarningLeavesAPreviewCompleteUnlessTheListIsPartial(t *testing.T) {
	for _, partial := range []bool{false, true} {
		list := fixedList{Members: []model.DynamicServer{{Addr: ipvstest.RIP(1), Weight: 1}}, Warning: "no leader", Partial: partial}
		service := &model.Service{
			Spec:    ipvs.Service{ServiceKey: ipvstest.VIP(1)},
			Sources: []model.Discovery{{ID: "consul", Source: list, Timeout: time.Minute}},
		}
		_, sources := PreviewList(t.Context(), service, nil, nil, true)
		if got := sources[0]; got.Problem != "no leader" || got.Complete == partial {
			t.Errorf("partial is %v: got %+v", partial, got)
		}
	}
}
