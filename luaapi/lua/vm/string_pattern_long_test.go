package vm

import "testing"

// A match that fails takes time in proportion to the text. Each of these would take seconds to
// years if each start, or each way to divide the text, were tried.
func TestPatternsThatDoNotMatchAreNoErrors(t *testing.T) {
	runScripts(t, []script{
		{"a status line without its number", `print(("x"):rep(1200):match(".*:(%d+)"))`, "nil"},
		{"words before a mark that is not there", `print(("x"):rep(900000):match("%w+:"), ("x"):rep(900000):match("(%w-)%s*="))`, "nil\tnil"},
		{"trim", `print(#('x' .. (' '):rep(900000) .. 'y'):match('^%s*(.-)%s*$'))`, "900002"},
		{"many ways to divide the text", `print(("a"):rep(9000):find(("a*"):rep(20) .. "b"), (("a"):rep(9000):gsub(("a?"):rep(30) .. "b", "")) == ("a"):rep(9000))`, "nil\ttrue"},
		{"shortest matches inside each other", `print(("a"):rep(9000):find(".-.-.-b"), ("a"):rep(9000):find("(.-)%%1(.-)b"))`, "nil\tnil"},
		{"a reference before what is repeated", `print(("aa"):rep(9000):find("(a)%1.-.-b"))`, "nil"},
	})
}

// generatedPatterns match texts that are long enough for a matcher to remember failures.
const generatedPatterns = `
local seed = 1
local function any(list) seed = (seed * 16807) % 2147483647 return list[seed % #list + 1] end
local items, ends = {"a", "b", ".", "%a", "[ab]", "[^a]", "%d", "(a", "(.", ")", "()", "%1", "%f[%d]", "%b12", ":"}, {"", "", "*", "+", "-", "?"}
for i = 1, 1500 do
	local text, pattern = {}, any{"", "", "", "^"}
	for k = 1, 150 do text[k] = any{"a", "a", "a", "b", "1", "2", ":"} end
	for k = 1, any{2, 3, 4, 5} do pattern = pattern .. any(items) .. any(ends) end
	local s = table.concat(text)
	pattern = pattern .. any{"", "x", "$", "1:"}
	local function show(ok, ...) print(i, pattern, ok, ok and table.concat({...}, "|")) end
	show(pcall(string.find, s, pattern))
	show(pcall(string.gsub, s, pattern, "<%0>"))
end
`

func TestGeneratedPatternsDoWhatLua51Does(t *testing.T) {
	sameAsLua51(t, "lua51-generated-patterns", generatedPatterns)
}
