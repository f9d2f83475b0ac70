package model

import "testing"

func TestAReserveIsANumberOrAnIntegerPercentage(t *testing.T) {
	for text, want := range map[string]Reserve{
		"0":    {},
		"2":    {Amount: 2},
		"200":  {Amount: 200},
		"0%":   {Amount: 0, IsPercent: true},
		"050%": {Amount: 50, IsPercent: true},
		"100%": {Amount: 100, IsPercent: true},
	} {
		got, err := ParseReserve(text)
		expect(t, "error for "+text, err, nil)
		expect(t, text, got, want)

		reparsed, _ := ParseReserve(got.String())
		expect(t, "round trip of "+text, reparsed, want)
	}
}

func TestInvalidReservesAreRejected(t *testing.T) {
	for _, text := range []string{"", "%", "half", "-1", "-1%", "1.5", "2.5%", "101%", "2147483648"} {
		if got, err := ParseReserve(text); err == nil {
			t.Errorf("%q: got %v, want an error", text, got)
		}
	}
}

func TestAPercentageOfServersIsRoundedUp(t *testing.T) {
	half := Reserve{Amount: 50, IsPercent: true}
	expect(t, "half of 4", half.Of(4), 2)
	expect(t, "half of 5", half.Of(5), 3)
	expect(t, "half of none", half.Of(0), 0)
	expect(t, "1% of 1", Reserve{Amount: 1, IsPercent: true}.Of(1), 1)
	expect(t, "2 of 10", Reserve{Amount: 2}.Of(10), 2)
}
