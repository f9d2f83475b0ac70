// Package loadedcode lets code that is compiled at run time, as by load, count towards the memory limit of a policy.
// The code of files does not count, because it cannot grow, and policies share that of the built-in library.
package bytecode
