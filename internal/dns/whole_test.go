package dns

import (
	"testing"
)

func TestAMessageIsFullIfTwoMoreRecordsWouldNotFit(t *testing.T) {
	const limit = 500
	tests := []struct {
		size, records int
		want          bool
	}{
		{300, 3, false},
		{301, 3, true},
		{limit, 3, true},
		{limit + 1, 3, false},
		{limit, 2, false},
	}
	for _, tt := range tests {
		m := Message{size: tt.size, Records: make([]Record, tt.records)}
		if got := m.fills(limit); got != tt.want {
			t.Errorf("%d records in %d bytes: got %v, want %v", tt.records, tt.size, got, tt.want)
		}
	}
}
