package vm

import (
	"context"
	"errors"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/servertest"
)

func TestLayoutsOfGopherLua(t *testing.T) {
	for _, c := range []struct{ ours, real reflect.Type }{
		{reflect.TypeFor[tableInternals](), reflect.TypeFor[lua.LTable]()},
		{reflect.TypeFor[threadInternals](), reflect.TypeFor[lua.LState]()},
		{reflect.TypeFor[registryInternals](), field(t, reflect.TypeFor[lua.LState](), "reg").Type.Elem()},
		{reflect.TypeFor[debugInternals](), reflect.TypeFor[lua.Debug]()},
		{reflect.TypeFor[frameInternals](), field(t, reflect.TypeFor[lua.Debug](), "frame").Type.Elem()},
	} {
		for i := range c.ours.NumField() {
			ours := c.ours.Field(i)
			real := field(t, c.real, ours.Name)
			if ours.Offset != real.Offset || ours.Type != real.Type && ours.Type.Kind() != reflect.Pointer && ours.Name != "stack" {
				t.Errorf("%v.%s is %v at %d, want %v at %d", c.real, ours.Name, real.Type, real.Offset, ours.Type, ours.Offset)
			}
		}
	}
}

func field(t *testing.T, of reflect.Type, name string) reflect.StructField {
	t.Helper()
	f, ok := of.FieldByName(name)
	if !ok {
		t.Fatalf("%v has no field %s", of, name)
	}
	return f
}

func TestSetLimits(t *testing.T) {
	v := New(Options{})
	defer closeVM(t, v)
	if got, want := v.Limits(), (Limits{DefaultBudget, DefaultTasks, DefaultMemory}); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
	v.SetLimits(Limits{Budget: time.Millisecond})
	v.SetLimits(Limits{Memory: 5 << 20})
	if got, want := v.Limits(), (Limits{time.Millisecond, DefaultTasks, 5 << 20}); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
	if err := v.RunMain(t.Context(), compileScript(t, "function spin() while true do end end")); err != nil {
		t.Fatal(err)
	}
	if err := call(t.Context(), v, "spin"); !errors.Is(err, ErrBudget) || !strings.Contains(err.Error(), "1ms") {
		t.Errorf("gives %v", err)
	}
}

// Nothing refers to a closed VM.
func TestAnAbandonedVMIsCollected(t *testing.T) {
	collected := make(chan bool, 20)
	for range cap(collected) {
		v := New(Options{})
		var parked = make(chan bool, 1)
		v.State().Register("park", func(L *lua.LState) int {
			Wait(L, func(ctx context.Context) { parked <- true; <-ctx.Done() })
			return 0
		})
		if err := v.RunMain(t.Context(), compileScript(t, "t = {} for i = 1, 1000 do t[i] = coroutine.wrap(function() end) end function go() pcall(park) end")); err != nil {
			t.Fatal(err)
		}
		err := v.Go(context.Background(), func(L *lua.LState) error {
			return L.CallByParam(lua.P{Fn: L.GetGlobal("go"), Protect: true})
		}, func(error) {})
		if err != nil {
			t.Fatal(err)
		}
		<-parked
		runtime.AddCleanup(v.State().G.Global, func(c chan bool) { c <- true }, collected)
		closeVM(t, v)
	}
	for n := 0; n < cap(collected); {
		runtime.GC()
		select {
		case <-collected:
			n++
		case <-time.After(servertest.Patience):
			t.Fatalf("%d of %d VMs were collected", n, cap(collected))
		}
	}
}

func TestLayoutOfGoMaps(t *testing.T) {
	roomy := make(map[string]lua.LValue, 32)
	for i := range smallMap {
		roomy[strings.Repeat("k", i)] = lua.LTrue
		if before, after := isOversized(roomy), isOversized(shrunk(roomy)); !before || after {
			t.Errorf("with %d entries, a map is oversized: %t, and its copy: %t; want only the first", len(roomy), before, after)
		}
	}
}
