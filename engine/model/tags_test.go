package model

import (
	"fmt"
	"math"
	"testing"
)

func TestEqualTagsHaveOneEncoding(t *testing.T) {
	none, _ := NewTags(map[string]any{})
	expect(t, "no tags", none, "")

	tags, err := NewTags(map[string]any{"zone": "a", "canary": true})
	expect(t, "error", err, nil)
	expect(t, "tags", tags, `{"canary":true,"zone":"a"}`)
}

func TestTagsMatchAsAnOperatorTypesThem(t *testing.T) {
	const tags Tags = `{"build":20300301000,"canary":true,"load":0.25,"zone":"a"}`
	for _, tt := range []struct {
		wanted map[string]string
		want   bool
	}{
		{nil, true},
		{map[string]string{"zone": "a", "canary": "true"}, true},
		{map[string]string{"build": "20300301000", "load": "0.25"}, true},
		{map[string]string{"zone": "a", "canary": "false"}, false},
		{map[string]string{"rack": "<nil>"}, false},
	} {
		expect(t, fmt.Sprint("match of ", tt.wanted), tags.Match(tt.wanted), tt.want)
	}
}

func TestOnlyAPositiveNumberIsATier(t *testing.T) {
	for tags, want := range map[Tags]int{
		``:                    0,
		`{"zone":1}`:          0,
		`{"tier":"frontend"}`: 0,
		`{"tier":"2"}`:        0,
		`{"tier":true}`:       0,
		`{"tier":-1}`:         0,
		`{"tier":0.5}`:        1,
		`{"tier":2}`:          2,
		`{"tier":1e30}`:       math.MaxInt32,
	} {
		expect(t, "tier of "+string(tags), tags.Tier(), want)
	}
}
