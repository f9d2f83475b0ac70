package policy

import (
	"slices"
	"testing"
	"time"

	"luavs/engine/store"
)

func valuesOfANewPolicy() *store.Values {
	h := newHost("a.lua", nil, Options{})
	return h.Store.Values(h.Name)
}

func mustStore(t *testing.T, values *store.Values, name string) {
	t.Helper()
	err := values.Set(name, []byte("1"), time.Time{})
	if err != nil {
		t.Fatal(err)
	}
}

func TestARecordOfLuaVSIsListedOnlyByItsFullPrefix(t *testing.T) {
	const service = "virtual_server tcp 10.0.0.1:80"
	records := []struct{ prefix, rest string }{
		{store.WindowPrefix, "night"},
		{"luavs roll/", service},
		{"remedy/1/", "192.168.0.1:80"},
		{"remedy/1+2/", "[2001:db8::1]:80"},
		{"remedy/1+late/", "::1"},
		{"remedy/2/", "virtual_server fwmark 7 inet"},
		{"remedy once/12/", "policy"},
		{"remedy/named a/b/", "vip web"},
		{"notify.mail 0123abcd ", "1"},
		{"notify.alertmanager 0123abcd ", "1+2 problems of lb1 alerts"},
		{"policy.primary ", service},
		{"policy.blue_green ", "serving " + service},
		{"keepalived.hooks ", service + " quorum"},
		{"keepalived.scripts ", "INSTANCE web"},
		{"keepalived.scripts ", "GROUP all"},
		{"policy.canary ", "canary " + service},
		{"policy.haproxy ", "queue " + service},
	}
	for _, record := range records {
		name := record.prefix + record.rest
		values := valuesOfANewPolicy()
		mustStore(t, values, name)

		for length := range len(name) {
			isListed := len(values.VisibleNames(name[:length])) > 0
			if want := length >= len(record.prefix); isListed != want {
				t.Errorf("%q is listed under %q: got %v, want %v", name, name[:length], isListed, want)
			}
		}
	}
}

func TestANameThatOnlyResemblesARecordStaysVisible(t *testing.T) {
	names := []string{
		"keepalived.scripts ran", "luavs version", "notify.last", "notify.mail sent", "policy.primary changes",
		"remedy/1/count", "remedy/192.168.0.1:80", "remedy/count", "remedy/web/192.168.0.1:80",
	}
	values := valuesOfANewPolicy()
	for _, name := range names {
		mustStore(t, values, name)
	}

	if got := values.VisibleNames(""); !slices.Equal(got, names) {
		t.Errorf("got %q, want %q", got, names)
	}
}
