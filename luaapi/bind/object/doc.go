// Package object shows Go values to Lua, and reads the arguments of Lua calls.
//
// A [Class] has fields and methods that run Go code; a [View] is a read-only copy of a struct. Reading an unknown field
// of either raises a Lua error that suggests a name. The VM lock guards all values here.
package object
