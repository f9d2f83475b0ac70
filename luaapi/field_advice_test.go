package luaapi

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/ipvs"
	"luavs/luaapi/internal/foreign"
)

func TestEachKeywordOfOtherToolsPointsToOurs(t *testing.T) {
	files, err := filepath.Glob("stubs/*.lua")
	if err != nil {
		t.Fatal(err)
	}
	var stubs, fields string
	for _, file := range files {
		stubs += readFile(t, file)
	}
	for _, term := range foreign.All {
		if term.Field != "" && !regexp.MustCompile(`\b`+term.Field+`(\?|:)|@field `+term.Field+` `).MatchString(stubs) {
			t.Errorf("%s: LuaVS has no field %s", term.Words, term.Field)
		}
	}
	for _, word := range foreign.All.Words() {
		fields += `check.ttl { ttl = 1, ["` + strings.ReplaceAll(word, "-", "_") + `"] = {} }` + "\n"
	}
	_, err = Load(t.Context(), "web.lua", []byte(fields), Options{Kernel: ipvs.NewMemory(), Log: quiet})
	if err == nil || !strings.Contains(err.Error(), `unknown field "lb_algo" (`) {
		t.Fatalf("got %v", err)
	}
	if bare := regexp.MustCompile(`(?m)unknown field "\w+"$`).FindAllString(err.Error(), -1); len(bare) > 0 {
		t.Errorf("without advice: %q", bare)
	}
}
