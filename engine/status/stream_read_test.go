package status

import (
	"bytes"
	"encoding/json"
	"net/netip"
	"reflect"
	"strings"
	"testing"

	"luavs/engine/ha/vrrp"
)

const twoPolicies = `{"state":"full","policies":[{"services":[{"name":"a"},{"name":"\"services\":["}],"name":"p","later":{"services":1}},
	{"name":"q","services":[]}],"problems":["x"]}`

func TestReadJSONAgreesWithPackageJSON(t *testing.T) {
	var want Status
	if err := json.Unmarshal([]byte(twoPolicies), &want); err != nil {
		t.Fatal(err)
	}
	if got, err := ReadJSON(strings.NewReader(twoPolicies)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	for n := range len(twoPolicies) {
		if _, err := ReadJSON(strings.NewReader(twoPolicies[:n])); err == nil {
			t.Errorf("no error for %s", twoPolicies[:n])
		}
	}
}

func FuzzReadJSON(f *testing.F) {
	f.Add([]byte(twoPolicies))
	f.Add([]byte(`{"policies":[null,{"services":null}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if _, err := ReadJSON(bytes.NewReader(text)); err != nil && json.Unmarshal(text, new(Status)) == nil {
			t.Errorf("a valid status gives %v", err)
		}
	})
}

func TestAStatusFromJSONKnowsTheAddressOfEachVirtualServer(t *testing.T) {
	var service ServiceStatus
	if err := json.Unmarshal([]byte(`{"service":"tcp 10.0.0.1:80"}`), &service); err != nil {
		t.Fatal(err)
	}

	service.ShowVIP(ServiceVIPsOf([]vrrp.Status{
		{Name: "db", ID: 1, State: vrrp.Master, Addresses: []vrrp.Address{{Prefix: netip.MustParsePrefix("10.0.0.2/32")}}},
		{Name: "web", ID: 2, State: vrrp.Backup, Addresses: []vrrp.Address{{Prefix: netip.MustParsePrefix("10.0.0.1/32")}}},
	}, nil))

	if got, want := service.BackupOf, "vrrp web"; got != want {
		t.Errorf("got the backup of %q, want %q", got, want)
	}
}
