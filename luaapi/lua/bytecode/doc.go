// Package bytecode reads the instructions of gopher-lua.
//
// Package compile produces and corrects them, and package vm names the values that a failed one used.
package bytecode
