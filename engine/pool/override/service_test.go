package override

import (
	"fmt"
	"net/netip"
	"reflect"
	"testing"
	"time"

	"luavs/engine/model"
)

func expect[T any](t testing.TB, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func TestServiceCommandsAreListedByKind(t *testing.T) {
	withPair(t, func(a, _ *director) {
		a.putOneOfEach()

		weight := a.service.Get(Key{Server: web1, Setting: Weight})
		expect(a, "weights", a.service.Weights(), []*Record{weight})
		expect(a, "weight over the same declaration", a.service.Weight(web1, 1), weight)
		expect(a, "weight over another declaration", a.service.Weight(web1, 2), nil)
		expect(a, "weight of another server", a.service.Weight(web2, 1), nil)
		expect(a, "added servers", a.service.Added(), []netip.AddrPort{web9})
	})
}

func TestServiceCommandsListEachWaitingMarkOnce(t *testing.T) {
	withPair(t, func(a, _ *director) {
		a.drain(operator)
		a.drain(deploy)
		a.put(web2, model.Override{Do: DoDrain, Owner: operator})

		a.service.BeginAbsence(web1, model.Absence{Name: "web1", Since: time.Now()})

		var got []string
		for _, absent := range a.service.Absent() {
			got = append(got, absent.Name+" by "+string(absent.AdminState.Owner))
		}
		expect(a, "waiting marks", got, []string{"web1 by operator deploy", "web1 by operator"})
		expect(a, "time until the next update", time.Until(a.service.NextUpdate()), time.Hour)
	})
}

func TestACommandIsUnsharedUntilItsDirectorShares(t *testing.T) {
	withPair(t, func(a, _ *director) {
		k := Key{web1, AdminStates, operator}
		a.store.Share(nil)

		a.drain(operator)
		expect(a, "unshared at first", a.service.Get(k).Unshared, true)

		a.store.Share(a)
		a.update()
		expect(a, "unshared after joining", a.service.Get(k).Unshared, false)
	})
}

func TestOnlyNewNamedOwnersAreLimited(t *testing.T) {
	for _, tt := range []struct {
		owners     int
		next       model.Owner
		isAdmitted bool
	}{
		{maxOwners - 1, deploy, true},
		{maxOwners, deploy, false},
		{maxOwners, operator, true},
		{maxOwners, operator.Named("0"), true},
	} {
		withPair(t, func(a, _ *director) {
			for n := range tt.owners {
				a.drain(operator.Named(fmt.Sprint(n)))
			}

			err := a.service.Admit(web1, model.AdminState{Kind: model.AdminDrain, Owner: tt.next}, bothDirectors)

			expect(a, fmt.Sprintf("%s is admitted after %d owners", tt.next, tt.owners), err == nil, tt.isAdmitted)
		})
	}
}
