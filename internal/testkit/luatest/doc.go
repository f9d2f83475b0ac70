// Package luatest runs Lua scripts with all modules against a kernel in memory, for the tests of modules.
//
// Each [Bench] has its own VM and kernel. A test that needs declarations, checks or events loads a policy with package
// policytest instead.
package luatest
