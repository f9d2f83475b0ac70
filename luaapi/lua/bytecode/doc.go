// Package bytecode reads the instructions of gopher-lua.
//
// Package syntax produces and corrects them, and package vm names the values that a failed one used. It
// imports no package of LuaVS.
package bytecode
