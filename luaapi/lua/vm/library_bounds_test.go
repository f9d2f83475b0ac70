package vm

import (
	"fmt"
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"
)

// The expected values are those of the manual of Lua 5.1.
func TestLibraryFunctionsAtTheirBounds(t *testing.T) {
	for expressions, want := range map[string]string{
		`("abcd"):sub(2, 3), ("abcd"):sub(-3, -2), ("abcd"):sub(0, 9)`:       "bc bc abcd",
		`#("abcd"):sub(4, 1), ("abc"):byte(2, 3)`:                            "0 98 99",
		`unpack({ [-1] = 7, [0] = 8, 9 }, -1, 2)`:                            "7 8 9 nil",
		`unpack({ [2^20] = 7, [2^20 + 1] = 8 }, 2^20, 2^20 + 1)`:             "7 8",
		`table.concat({ [0] = 7, 8 }, ",", 0)`:                               "7,8",
		`table.concat({ [2^30] = 7 }, ",", 2^30, 2^30)`:                      "7",
		`#string.char(0, 255)`:                                               "2",
		`(pcall(string.char, -1)), (pcall(string.char, 256))`:                "false false",
		`table.remove({ 7, 8 }), table.remove({ 7, 8 }, 1)`:                  "8 7",
		`select("#", table.remove({})), select("#", table.remove({ 7 }, 2))`: "0 0",
		`("/09:@AFGafg"):gsub("%x", "")`:                                     "/:@Gg 6",
		`("\31a\127"):gsub("%c", "")`:                                        "a 2",
		`"5" % 3, "-5" % 3, "5" % -3, "-5" % -3`:                             "2 1 -1 -2",
		`os.date("!%k|%l|%P", 13 * 3600) .. os.date("!|%k|%l|%P", 0)`:        "13| 1|pm| 0|12|am",
		`(function(t) table.insert(t, "1", "a") return t[1] end) { "b" }`:    "a",
		`os.date("!%Y-%m-%d %", 86400)`:                                      "1970-01-02 %",
		`os.date("%d %H", os.time { year = 2026, month = 1, day = 5 })`:      "05 12",
		`(pcall(os.time, { year = 2026 }))`:                                  "false",
	} {
		got := strings.ReplaceAll(output(t, "print("+expressions+")"), "\t", " ")
		if got != want {
			t.Errorf("%s: got %s, want %s", expressions, got, want)
		}
	}
}

func TestNumberAcceptsOnlyWhatTostringWrites(t *testing.T) {
	for text, want := range map[string]bool{"7": true, "-0.5": true, "1e+15": true, "07": false, "seven": false} {
		if _, got := Number(text); got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}

func TestATaskRemembersItsLatestDifferentErrors(t *testing.T) {
	var caught caughtErrors

	for i := range maxCaught + 1 {
		raised := &lua.LUserData{Value: fmt.Errorf("error %d", i)}
		caught.catch(raised)
		caught.catch(raised)
	}

	if len(caught) != maxCaught || caught[0].text != lua.LString("error 1") {
		t.Errorf("got %v, want the errors 1 to %d", caught, maxCaught)
	}
}
