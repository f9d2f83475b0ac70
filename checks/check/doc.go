// Package check holds what all kinds of checks have in common: the [Target] of a
// run, its [Result], the [Run] that notes how far it came, the faults that decide
// what a result blames, and the [Identity] by which a check is known after a reload.
// As the lowest package, it also has what all layers need to read and write short
// texts, such as [textfmt.ParsePercent] and [textfmt.ShortList].
//
// It opens no connection and starts nothing. It must not import any other package of
// LuaVS.
package check
