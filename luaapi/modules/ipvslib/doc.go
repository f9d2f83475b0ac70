// Package ipvslib is the Lua module ipvs, which reads and changes IPVS services and destinations directly.
//
// Each call is one request to the kernel, except inside ipvs.batch. If the kernel rejects a change, the object keeps
// its old value and the call raises a Lua error.
package ipvslib
