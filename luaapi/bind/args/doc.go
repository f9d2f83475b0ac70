// Package args reads the arguments of Lua functions: table fields, durations, sizes and lists.
//
// A [Fields] does not stop at the first mistake. It records each invalid field and returns the default for it, so that
// one run finds all mistakes. Fields that were never read are mistakes, too, with the most similar known name as a
// hint. [Fields.Raise] raises all mistakes as one Lua error; [Fields.Done] returns them.
//
// Use a Fields only while holding the VM lock, like every Lua value.
package args
