package ipvslib

import (
	"context"
	"fmt"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/lua/vm"
)

// The default and the highest limit of ipvs.connections: the kernel can have millions of
// connections.
const (
	defaultConnections = 1000
	maxConnections     = 100000
)

// connectionView is an item in the result of ipvs.connections.
type connectionView struct {
	Protocol                     string // "" for the template of a firewall mark
	Client, Virtual, Destination string
	State                        string
	Expires                      float64 // seconds
	Template                     bool
	Fwmark                       int
	PE, PEData                   string
}

// String returns the result of tostring in Lua, which is also how luavs eval and the log show an item of a list.
func (c connectionView) String() string {
	virtual := c.Protocol + " " + c.Virtual
	if c.Fwmark != 0 {
		virtual = fmt.Sprintf("fwmark %d", c.Fwmark)
	}
	state := c.State
	if c.Template {
		state = "template"
	}
	return fmt.Sprintf("%s -> %s -> %s (%s, expires = %.0f)", c.Client, virtual, c.Destination, state, c.Expires)
}

// connections implements ipvs.connections{...}. It returns a list, and whether there are
// more.
func (m *Module) connections(L *lua.LState) int {
	const what = "ipvs.connections"
	m.Host.RequireActive(L, what)
	f := args.Optional(L, 1, what)
	filter := readConnectionFilter(f)
	limit := f.Int("limit", defaultConnections, 1, maxConnections)
	timeout := f.Duration("timeout", 0, time.Millisecond)
	f.Raise()
	raise(L, filter.Validate())
	var found []ipvs.Connection
	var more bool
	var err error
	vm.Wait(L, func(ctx context.Context) {
		ctx, cancel := withSearchTimeout(ctx, timeout)
		defer cancel()
		found, more, err = m.readConnections(ctx, filter, limit)
	})
	raise(L, err)
	L.Push(object.List(L, found, func(c ipvs.Connection) lua.LValue { return object.View(L, "connection", showConnection(c)) }))
	L.Push(lua.LBool(more))
	return 2
}

// withSearchTimeout limits the time of a search, unless the timeout is zero.
func withSearchTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if timeout == 0 {
		return context.WithCancel(ctx)
	}
	cause := fmt.Errorf("ipvs.connections: timed out after %v, because the kernel lists a large table slowly; raise timeout or lower limit", timeout)
	return context.WithTimeoutCause(ctx, timeout, cause)
}

// readConnections reads up to limit connections, and reports whether there are more. It applies the filter itself, so
// that it notices the end of ctx at every entry, and not only at a match.
func (m *Module) readConnections(ctx context.Context, filter ipvs.ConnectionFilter, limit int) (found []ipvs.Connection, more bool, err error) {
	for c, err := range m.Host.Kernel.Connections(ipvs.ConnectionFilter{}) {
		switch {
		case err != nil:
			return nil, false, err
		case ctx.Err() != nil:
			return nil, false, context.Cause(ctx)
		case !filter.Matches(c):
			continue
		case len(found) == limit:
			return found, true, nil
		}
		found = append(found, c)
	}
	return found, false, nil
}

func readConnectionFilter(f *args.Fields) ipvs.ConnectionFilter {
	filter := ipvs.ConnectionFilter{
		Protocol:    settings.ReadProtocol(f, ""),
		Client:      settings.ReadNetwork(f, "client"),
		Virtual:     settings.ReadEndpoint(f, "virtual"),
		Destination: settings.ReadEndpoint(f, "destination"),
	}
	if f.Has("state") {
		filter.State = f.Enum("state", "", ipvs.ConnectionStates()...)
	}
	switch f.Enum("templates", "with", "with", "without", "only") {
	case "without":
		filter.Templates = ipvs.WithoutTemplates
	case "only":
		filter.Templates = ipvs.OnlyTemplates
	}
	if text := f.String("service", ""); text != "" {
		key, err := settings.ParseKey(text)
		if err != nil {
			f.Mistake("service", "%v", err)
		}
		filter.Service = key
	}
	return filter
}

func showConnection(c ipvs.Connection) connectionView {
	v := connectionView{
		Client: c.Client.String(), Destination: c.Destination.String(), State: c.State,
		Expires: c.Expires.Seconds(), Template: c.Template, Fwmark: int(c.FWMark), PE: c.PE, PEData: c.PEData,
	}
	if c.Protocol != 0 {
		v.Protocol = c.Protocol.String()
	}
	if c.Virtual.IsValid() {
		v.Virtual = c.Virtual.String()
	}
	return v
}
