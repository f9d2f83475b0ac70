package override

import (
	"testing"
	"time"

	"luavs/engine/model"
)

func TestAClockThatWasSetBackProlongsNoCommand(t *testing.T) {
	withPair(t, func(a, _ *director) {
		drain := model.Override{Do: DoDrain, Owner: operator, For: time.Minute}
		a.service.Put(Record{Server: web1, Override: drain, Since: time.Now().Add(time.Hour)})

		a.restart()

		expect(a, "time until the expiry", time.Until(a.service.NextUpdate()), time.Minute)
	})
}

func TestATombstoneIsSavedOnlyIfSomethingRemains(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.store.Close(a.service, &model.SavedService{})
		b.store.Close(b.service, &model.SavedService{Decision: &model.DecisionRecord{}})

		expect(a, "tombstones without a decision", len(a.disk), 0)
		expect(b, "tombstones with a decision", len(b.disk), 1)
	})
}

func TestATombstoneOpensAsVersion060SavedIt(t *testing.T) {
	withPair(t, func(a, _ *director) {
		a.disk["tcp 10.0.0.1:80"] = []byte(`{"since": "1999-12-31T23:59:00Z", "remains": {"commands": {"records": [
			{"server": "192.168.0.1:80", "do": "drain", "owner": "operator", "stamp": 1, "since": "1999-12-31T23:00:00Z"}
		]}}}`)

		a.start(nil)

		expectCommands("drain by operator", a)
	})
}
