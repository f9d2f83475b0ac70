// Package stubs holds the type definitions for the Lua language server (LuaLS). Editors use them to complete and check
// policies. Tests ensure that they match the real functions and fields.
package stubs

import "embed"

//go:embed *.d.lua
var files embed.FS

// Files returns the definitions by file name.
func Files() (map[string][]byte, error) {
	entries, err := files.ReadDir(".")
	if err != nil {
		return nil, err
	}
	texts := map[string][]byte{}
	for _, entry := range entries {
		text, err := files.ReadFile(entry.Name())
		if err != nil {
			return nil, err
		}
		texts[entry.Name()] = text
	}
	return texts, nil
}
