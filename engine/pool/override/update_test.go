package override

import (
	"testing"
	"time"

	"luavs/engine/model"
)

func TestACommandWithTheSameEffectIsOnlyRestated(t *testing.T) {
	drain := model.Override{Do: DoDrain, For: time.Minute}
	weight := model.Override{Do: DoWeight, Weight: 5, Declared: 1}
	for name, tt := range map[string]struct {
		first, second model.Override
		want          Cause
	}{
		"the same drain":        {drain, drain, Restated},
		"under a second longer": {drain, model.Override{Do: DoDrain, For: time.Minute + time.Second - 1}, Restated},
		"a second longer":       {drain, model.Override{Do: DoDrain, For: time.Minute + time.Second}, Received},
		"another author":        {drain, model.Override{Do: DoDrain, For: time.Minute, By: "bob"}, Received},
		"another reason":        {drain, model.Override{Do: DoDrain, For: time.Minute, Why: "disk"}, Received},
		"another verb":          {drain, model.Override{Do: DoMaintenance, For: time.Minute}, Received},
		"the same weight":       {weight, weight, Restated},
		"another weight":        {weight, model.Override{Do: DoWeight, Weight: 6, Declared: 1}, Received},
	} {
		withPair(t, func(a, b *director) {
			for _, c := range []model.Override{tt.first, tt.second} {
				c.Owner = operator
				a.put(web1, c)
				b.update()
			}

			expect(b, name, b.causes, []Cause{Received, tt.want})
		})
	}
}

func TestOnlyAnEndOfACommandThatAppliesIsAChange(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.drain(operator)
		b.update()

		a.service.End(Key{web1, AdminStates, operator}, Author{})
		settle(a, b)

		expect(a, "changes where it was given", a.causes, nil)
		expect(b, "changes elsewhere", b.causes, []Cause{Received, Received})
	})
}

func TestACommandWaitsForASourceThatHasNotRun(t *testing.T) {
	withPair(t, func(a, _ *director) {
		a.put(web9, model.Override{Do: DoDrain, Owner: operator})
		a.put(web1, model.Override{Do: DoWeight, Owner: operator, Declared: 2})

		a.service.Update(Servers{Find: a.servers.Find, Incomplete: true}, time.Now())

		expect(a, "commands", a.commands(), "drain by operator")
	})
}

func TestAnExpiryEndsACommandForTheOthersToo(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.put(web1, model.Override{Do: DoDrain, Owner: operator, For: time.Minute})

		a.service.Update(Servers{Find: a.servers.Find}, time.Now().Add(time.Minute))

		expectCommands("", b)
	})
}

func TestOfTwoCommandsThatKnewNothingOfEachOtherTheLaterCounts(t *testing.T) {
	for delay, want := range map[time.Duration]string{
		-time.Second: "maintenance by operator",
		time.Second:  "drain by operator",
	} {
		withPair(t, func(a, b *director) {
			a.store.Share(nil)
			b.put(web1, model.Override{Do: DoMaintenance, Owner: operator})
			a.service.Put(OfAdminState(web1, model.AdminState{Kind: model.AdminDrain, Owner: operator, Since: time.Now().Add(delay)}))

			a.store.Share(a)

			expectCommands(want, a, b)
		})
	}
}

func TestAResumeWithoutShareEndsACommandThatWasJustGivenHere(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.drain(operator)
		a.store.Share(nil)
		a.service.End(Key{web1, AdminStates, operator}, Author{})

		a.store.Share(a)

		expectCommands("", a, b)
	})
}

func TestAWrongClockAtAStartEndsNoCommandEarly(t *testing.T) {
	for _, ahead := range []time.Duration{0, 30 * time.Minute, 2 * time.Hour} {
		withPair(t, func(a, b *director) {
			a.put(web1, model.Override{Do: DoMaintenance, Owner: operator, For: time.Hour})
			settle(a, b)
			time.Sleep(time.Minute)
			saved := b.service.records[0]
			saved.Since = saved.Since.Add(-ahead)
			b.restart()

			for _, wait := range []time.Duration{0, 58 * time.Minute} {
				time.Sleep(wait)
				settle(b)
				expectCommands("maintenance by operator", a, b)
			}
			time.Sleep(time.Minute)
			expectCommands("", b, a)
		})
	}
}

func TestACommandThatExpiresWhileAllDirectorsAreStoppedStaysEnded(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.put(web1, model.Override{Do: DoMaintenance, Owner: operator, For: time.Hour})
		settle(a, b)
		time.Sleep(2 * time.Hour)
		a.restart()
		b.restart()
		expectCommands("", a, b)
		expectCommands("", a.join(bothServers), a, b)
	})
}
