// Package tuning gives the garbage collector of the daemon a minimum heap, and the memory limit of its
// control group. The environment variables GOGC and GOMEMLIMIT come first: a setting that the operator
// made is never changed.
//
// The settings belong to the whole process, so only the program may use this package. It imports no
// other package of LuaVS.
package daemon
