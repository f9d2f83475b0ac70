package store

import (
	"maps"
	"testing"
)

func TestATopicIsTheFileNameUnlessTwoPoliciesHaveIt(t *testing.T) {
	got := topicsOf([]string{"/a/web.lua", "/b/web.lua", "/a/db.lua"})

	want := map[string]string{"/a/web.lua": "/a/web.lua", "/b/web.lua": "/b/web.lua", "/a/db.lua": "db.lua"}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestWhichValuesAreReplicated(t *testing.T) {
	tests := []struct {
		name, topic     string
		inCluster, want bool
	}{
		{"count", "", false, false},
		{"count", "web.lua", false, true},
		{remedyPrefix + "restart", "web.lua", true, false},
		{WindowPrefix + "night", "web.lua", true, false},
		{"keepalived.scripts INSTANCE web", "web.lua", false, false},
		{"keepalived.scripts GROUP site", "web.lua", true, false},
		{"keepalived.hooks virtual_server tcp 10.0.0.1:80 quorum", "web.lua", false, false},
		{"keepalived.own", "web.lua", false, true},
		{notifierPrefix + "mail", "web.lua", true, true},
		{notifierPrefix + "mail", "web.lua", false, false},
	}
	for _, tt := range tests {
		v := Values{topic: tt.topic, inCluster: tt.inCluster}
		if _, got := v.sharedKey(tt.name); got != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}
