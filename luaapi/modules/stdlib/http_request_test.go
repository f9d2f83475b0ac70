package stdlib

import (
	"fmt"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

func TestPlainRequestHasTheDefaultsOfAllOptions(t *testing.T) {
	L := lua.NewState()
	defer L.Close()
	const method, address = "GET", "https://192.0.2.1/health"
	clients := newHTTPClients(nil)

	// The text has the address of the client, and shows nil and empty alike.
	want := fmt.Sprintf("%+v", readRequest(&host.Host{}, args.Table(L, nil, "http.get"), method, address, clients))
	got := fmt.Sprintf("%+v", plainRequest(L, method, address, clients))
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
