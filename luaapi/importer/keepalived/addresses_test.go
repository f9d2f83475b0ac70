package keepalived

import (
	"fmt"
	"testing"
)

func TestARangeOfAddressesAscendsWithinOneFamily(t *testing.T) {
	for text, want := range map[string]string{
		"10.0.0.1":          "10.0.0.1 to 10.0.0.1",
		"10.0.0.1-9":        "10.0.0.1 to 10.0.0.9",
		"10.0.0.1-10.0.1.9": "10.0.0.1 to 10.0.1.9",
		"10.0.0.0/29":       "10.0.0.0 to 10.0.0.7",
		"fd00::1-f":         "fd00::1 to fd00::f",
		"10.0.0.9-1":        "invalid",
		"10.0.0.1-256":      "invalid",
		"10.0.0.1-fd00::1":  "invalid",
		"web":               "invalid",
	} {
		got := "invalid"
		if first, last, ok := addressRange(text); ok {
			got = fmt.Sprintf("%v to %v", first, last)
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
