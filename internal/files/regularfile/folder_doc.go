// Package beside reads files in the directory of a policy, such as server lists and shared code.
//
// A [Folder] gives access to this directory and those below it, and to nothing outside: neither
// by path nor by symbolic link. It remembers which files were requested, found or not, so that a
// change of one of them reloads the policy.
//
// Package beside imports only internal/files/regularfile of LuaVS.
package regularfile
