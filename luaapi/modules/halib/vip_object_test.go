package halib

import (
	"testing"

	lua "github.com/yuin/gopher-lua"
)

func TestOutsideTheDaemonAVIPIsAnUncheckedBackup(t *testing.T) {
	L := lua.NewState()
	defer L.Close()
	class := VIPClass()
	L.SetGlobal("vip", class.Object(L, VIP{Name: "web"}))
	L.SetGlobal("same", class.Object(L, VIP{Name: "web"}))

	for _, claim := range []string{`vip.state == "backup"`, `not vip.fit`, `not vip.unfit`, `vip == same`} {
		if err := L.DoString("assert(" + claim + ")"); err != nil {
			t.Errorf("want %s, got %v", claim, err)
		}
	}
}
