package textfmt_test

import (
	"testing"

	"luavs/internal/textfmt"
)

func TestShortList(t *testing.T) {
	tests := []struct {
		items     []int
		limit     int
		separator string
		want      string
	}{
		{nil, 2, ", ", ""},
		{[]int{80}, 2, ", ", "80"},
		{[]int{80, 81}, 2, ", ", "80, 81"},
		{[]int{80, 81, 82}, 2, ", ", "80, 81 and 1 more"},
		{[]int{80, 81, 82}, 1, ", ", "80 and 2 more"},
		{[]int{80, 81}, 2, "; ", "80; 81"},
		{[]int{80, 81, 82, 83}, 2, "; ", "80; 81; and 2 more"},
	}
	for _, tt := range tests {
		if got := textfmt.ShortList(tt.items, tt.limit, tt.separator); got != tt.want {
			t.Errorf("%d of %v: got %q, want %q", tt.limit, tt.items, got, tt.want)
		}
	}
}
