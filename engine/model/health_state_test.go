package model

import "testing"

func TestAStateIsSavedAndRestoredByItsName(t *testing.T) {
	for state, name := range map[State]string{
		StateUnknown:     "unknown",
		StateUp:          "up",
		StateDown:        "down",
		StateDraining:    "draining",
		StateMaintenance: "maintenance",
	} {
		text, err := state.MarshalText()
		if err != nil {
			t.Fatal(err)
		}
		if string(text) != name {
			t.Errorf("state %d is saved as %q, want %q", state, text, name)
		}

		var restored State
		if err := restored.UnmarshalText(text); err != nil {
			t.Fatal(err)
		}
		if restored != state {
			t.Errorf("%q is restored as state %d, want %d", text, restored, state)
		}
	}
}

func TestAnInvalidNameIsAnErrorThatListsTheStates(t *testing.T) {
	const want = `"sick" is not a state; want one of [unknown up down draining maintenance]`
	var state State

	err := state.UnmarshalText([]byte("sick"))

	if err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestAnInvalidStateIsShownAsUnknown(t *testing.T) {
	invalid := StateMaintenance + 1

	if got := invalid.String(); got != "unknown" {
		t.Errorf(`got %q, want "unknown"`, got)
	}
}

func TestOnlyADrainAndAMaintenanceAreMarks(t *testing.T) {
	for state, want := range map[State]bool{
		StateUnknown:     false,
		StateUp:          false,
		StateDown:        false,
		StateDraining:    true,
		StateMaintenance: true,
	} {
		if state.IsTakenOut() != want {
			t.Errorf("%s.IsMarked() is %t, want %t", state, !want, want)
		}
	}
}
