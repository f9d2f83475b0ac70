package settings_test

import (
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

// The mask of every prefix has the length of the prefix.
func TestPrefixMasks(t *testing.T) {
	for _, size := range []int{32, 128} {
		for length := 1; length < size; length++ {
			mask := settings.PrefixMask(length, size)
			if n := settings.PrefixLength(mask); n != length {
				t.Errorf("the mask of /%d is %v, which is /%d", length, mask, n)
			}
		}
	}
}

func TestAPersistenceNetmaskMustFitTheAddressFamily(t *testing.T) {
	tests := []struct {
		family  ipvs.Family
		netmask lua.LValue
		isValid bool
	}{
		{ipvs.INET, lua.LString("255.255.255.0"), true},
		{ipvs.INET, lua.LNumber(32), true},
		{ipvs.INET, lua.LNumber(33), false},
		{ipvs.INET6, lua.LString("255.255.255.0"), false},
		{ipvs.INET6, lua.LNumber(128), true},
		{ipvs.INET6, lua.LNumber(129), false},
	}
	L := lua.NewState()
	defer L.Close()
	for _, test := range tests {
		table := L.NewTable()
		table.RawSetString("persistence_netmask", test.netmask)
		fields := args.Table(L, table, "virtual_server")
		service := ipvs.Service{Scheduler: "rr"}
		service.Family = test.family

		settings.ReadScheduling(fields, &service)

		mistakes := fields.Done()
		if isValid := len(mistakes) == 0; isValid != test.isValid {
			t.Errorf("%v in %v: got the errors %v, want valid: %v", test.netmask, test.family, mistakes, test.isValid)
		}
	}
}
