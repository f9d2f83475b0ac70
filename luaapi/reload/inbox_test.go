package reload

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/luaapi/policy/follow"
)

func TestAnInboxSignalsChangesAtMostOnceASecond(t *testing.T) {
	const interval = 400 * time.Millisecond
	for values, want := range map[string][]time.Duration{
		"1 1 1":   {0},
		"1 2 3":   {0, time.Second},
		"1 2 3 4": {0, time.Second, 2 * time.Second},
		"1 1 1 2": {0, 3 * interval},
	} {
		synctest.Test(t, func(t *testing.T) {
			in := newInbox()
			receive := in.receiver("web.lua")

			go func() {
				for value := range strings.FieldsSeq(values) {
					receive("sites", []byte(value))
					time.Sleep(interval)
				}
			}()

			expect(t, "signals for "+values, signalTimes(in.ready), want)
		})
	}
}

func TestTheFirstValueOfANewVersionIsAChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := newInbox()

		in.receiver("web.lua")("sites", []byte("1"))
		in.receiver("web.lua")("sites", []byte("1"))

		expect(t, "signals", signalTimes(in.ready), []time.Duration{0, time.Second})
	})
}

func TestAnInboxForgetsWhatIsNoLongerFollowed(t *testing.T) {
	in := newInbox()
	in.receiver("web.lua")("kept", []byte("1"))
	in.receiver("web.lua")("dropped", []byte("2"))

	in.prune("web.lua", follow.Values{"kept": {}})

	expect(t, "values", slices.Collect(maps.Keys(in.latest("web.lua", nil))), []string{"kept"})
}
