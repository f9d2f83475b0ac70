package roster

import (
	"encoding/json"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"luavs/ipvs"
)

type records map[string][]byte

func (r records) Recall() map[string][]byte { return r }

func (r records) Save(key string, value any) {
	delete(r, key)
	if value != nil {
		r[key], _ = json.Marshal(value)
	}
}

func TestASavedIdentityLastsWhileItIsNeeded(t *testing.T) {
	const text = `{"service":"monitor 7","addr":"192.168.0.2:80","name":"vm","origin":"added","tags":"{\"zone\":\"a\"}"}`
	want := Identity{ipvs.MonitorKey(7), netip.MustParseAddrPort("192.168.0.2:80"), "vm", "added", `{"zone":"a"}`}
	for _, tt := range []struct{ isRenewed, isWaiting, isKept bool }{
		{},
		{isRenewed: true, isKept: true},
		{isWaiting: true, isKept: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			saved := records{"monitor 7 192.168.0.2:80": []byte(text)}
			var r Departed
			r.UseSaver(saved)

			time.Sleep(DepartedRetention)
			if tt.isRenewed {
				r.Renew(want.Service, want.Addr)
			}
			r.Expire(func(ipvs.ServiceKey) bool { return tt.isWaiting })

			got, _ := r.Find(want.Service, want.Addr)
			if (got == want) != tt.isKept || (len(saved) > 0) != tt.isKept {
				t.Errorf("%+v: found %+v, with %d saved records", tt, got, len(saved))
			}
		})
	}
}
