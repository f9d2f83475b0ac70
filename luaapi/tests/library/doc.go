// Package library has the tests of the policy functions, remedies, rolls and keepalived syntax in luaapi/lib.
// They cannot be in that directory, because all of it is embedded in the program.
package library
