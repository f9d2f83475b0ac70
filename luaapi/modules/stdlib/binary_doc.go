// Package layout encodes numbers and strings in binary formats, and decodes them. A format uses
// the letters of string.pack in Lua 5.3, without alignment (! and X) and without sizes that
// depend on the machine (h, l, j, n and T, and i, I and s without a number).
//
// The package has no state. It imports neither gopher-lua nor other packages of LuaVS: numbers
// are float64 and strings are string.
package stdlib
