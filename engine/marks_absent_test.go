package engine

import (
	"slices"
	"testing"

	"luavs/engine/model"
)

func absentFor(server int, owner model.Owner) model.Absent {
	return model.Absent{Addr: poolAddr(server), Mark: model.Mark{Kind: model.MarkDrain, Owner: owner}}
}

func TestAbsencesAreListedByAddressWithTheMarkInEffectFirst(t *testing.T) {
	inEffect := absentFor(2, model.OwnerOperator.Named("upgrade"))
	second := absentFor(2, model.OwnerOperator)
	lowerAddress := absentFor(1, model.OwnerOperator)
	var absent absences

	absent.add(inEffect)
	absent.add(lowerAddress)
	absent.add(second)

	want := []model.Absent{lowerAddress, inEffect, second}
	if got := absent.all(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// The saved state keeps a list, and is only written again if the next list differs from it.
func TestAChangeOfAbsencesShowsOnlyInLaterLists(t *testing.T) {
	first := absentFor(1, model.OwnerOperator)
	second := absentFor(2, model.OwnerOperator)
	var absent absences
	absent.add(first)

	atStart := absent.all()
	absent.add(second)
	afterAdd := absent.all()
	absent.drop(first.Addr)
	afterDrop := absent.all()

	if want := []model.Absent{first}; !slices.Equal(atStart, want) {
		t.Errorf("at the start: got %v, want %v", atStart, want)
	}
	if want := []model.Absent{first, second}; !slices.Equal(afterAdd, want) {
		t.Errorf("after adding: got %v, want %v", afterAdd, want)
	}
	if want := []model.Absent{second}; !slices.Equal(afterDrop, want) {
		t.Errorf("after dropping: got %v, want %v", afterDrop, want)
	}
}
