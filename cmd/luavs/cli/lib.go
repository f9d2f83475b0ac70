package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/urfave/cli/v3"

	"luavs/luaapi/lib"
	"luavs/luaapi/policy"
	"luavs/luaapi/stubs"
)

type libOptions struct {
	stubs string
}

func libCommand() command {
	o := &libOptions{}
	return command{
		name:      "lib",
		operands:  operands{syntax: "[NAME | --stubs DIR]", max: unlimited},
		summary:   "List the built-in checks and policies that are written in Lua, or print one",
		example:   "luavs lib policy.standard",
		rawOutput: true,
		flags: []cli.Flag{
			stringFlag("stubs", &o.stubs, "write the definitions for the Lua language server into `DIR`"),
		},
		run: o.run,
	}
}

func (o *libOptions) run(names []string, env Env) error {
	switch {
	case o.stubs != "" && len(names) > 0:
		return usagef("lib: --stubs writes all definitions; remove the argument %q", names[0])
	case o.stubs != "":
		return writeStubs(o.stubs, env.Out)
	case len(names) > 1:
		return usagef("lib: want one name, got %q", names)
	}
	if len(names) == 0 {
		for _, name := range lib.Names() {
			fmt.Fprintln(env.Out, name)
		}
		return nil
	}
	text, err := policy.LibraryText(names[0])
	if err != nil {
		return usagef("lib: %v", err)
	}
	_, err = env.Out.Write(text)
	return err
}

// editorSettings are the settings of the Lua language server for a folder of policies. %q is the directory
// with the definitions. LuaJIT is Lua 5.1 with goto, as here. The server cannot know that a result is there
// if its error is nil, so it would warn of good code ("need-check-nil").
const editorSettings = `{
  "runtime.version": "LuaJIT",
  "runtime.builtin": {
    "bit": "disable", "debug": "disable", "ffi": "disable", "io": "disable", "jit": "disable", "jit.profile": "disable", "jit.util": "disable",
    "os": "disable", "package": "disable", "string.buffer": "disable", "table.clear": "disable", "table.new": "disable"
  },
  "workspace.library": [%q],
  "workspace.ignoreDir": ["keepalived.d.lua"],
  "diagnostics.disable": ["need-check-nil"]
}
`

// writeStubs writes the definitions into a directory, and creates it if necessary. Beside the directory it
// writes the settings that name it, unless there are any.
func writeStubs(dir string, out io.Writer) error {
	dir = filepath.Clean(dir) // without a slash at its end
	files, err := stubs.Files()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("lib: %w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, files[name], 0o644); err != nil {
			return fmt.Errorf("lib: %w", err)
		}
		fmt.Fprintln(out, path)
	}
	return writeEditorSettings(dir, out)
}

func writeEditorSettings(dir string, out io.Writer) error {
	path := filepath.Join(filepath.Dir(dir), ".luarc.json")
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, fs.ErrExist) {
		fmt.Fprintf(out, "%s was not changed; its workspace.library must include %q\n", path, filepath.Base(dir))
		return nil
	}
	if err != nil {
		return fmt.Errorf("lib: settings of the editor: %w", err)
	}
	_, err = fmt.Fprintf(file, editorSettings, filepath.Base(dir))
	if err := errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("lib: settings of the editor: %w", err)
	}
	fmt.Fprintln(out, path)
	return nil
}
