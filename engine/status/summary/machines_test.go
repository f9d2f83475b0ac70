package summary

import (
	"fmt"
	"testing"

	"luavs/engine/status"
)

func TestAFailedMachineIsNamedOnce(t *testing.T) {
	const several = "5 virtual servers need attention. "
	for want, place := range map[string]func(i int) (name, addr string){
		"1 machine down for 4m: refused (web1 in a, b, c and 2 more)": func(i int) (string, string) {
			return "web1", fmt.Sprint("192.168.0.1:808", i)
		},
		"1 machine down for 4m: refused (192.168.0.1 in a, b, c and 2 more)": func(i int) (string, string) {
			return fmt.Sprint("192.168.0.1:808", i), fmt.Sprint("192.168.0.1:808", i)
		},
		"1 machine down for 4m: refused (192.168.0.1 (app0, app1) in a, b, c and 2 more)": func(i int) (string, string) {
			return fmt.Sprint("app", i%2), fmt.Sprint("192.168.0.1:808", i)
		},
		"1 machine down for 4m: refused (web0 in a, b, c and 1 more); 1 server down for 4m: refused (web1 in e)": func(i int) (string, string) {
			return fmt.Sprint("web", i/4), fmt.Sprintf("192.168.0.%d:80", i/4)
		},
		"5 servers on 4 machines down for 4m: refused": func(i int) (string, string) {
			return fmt.Sprint("web", i%4), fmt.Sprintf("192.168.0.%d:80", i%4)
		},
		"5 servers down for 4m: refused": func(i int) (string, string) {
			return fmt.Sprint("web", i), fmt.Sprintf("192.168.0.%d:80", i)
		},
	} {
		s := site(".x", ".x", ".x", ".x", ".x")
		for i, service := range s.Policies[0].Services {
			service.Servers[1].Name, service.Servers[1].Addr = place(i)
		}
		v, err := Look(status.StreamOf(s), nil, Query{})
		if got := v.Summary.String(); got != several+want || err != nil {
			t.Errorf("got  %s, %v\nwant %s", got, err, several+want)
		}
	}
}
