package stdlib

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// Limits of file: bytes, and lines.
const (
	defaultMaxFile = 1 << 20
	largestMaxFile = 16 << 20
	maxLines       = 1 << 18
)

// A FileInfo is the result of file.info.
type FileInfo struct {
	Size     int
	Modified float64 // seconds since 1970
	Folder   bool
}

// newFile returns the module file.
func newFile(h *host.Host, L *lua.LState, watch lua.LGFunction) *lua.LTable {
	return L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{
		"read":   func(L *lua.LState) int { return fileRead(h, L) },
		"lines":  func(L *lua.LState) int { return fileLines(h, L) },
		"yaml":   func(L *lua.LState) int { return fileYAML(h, L) },
		"exists": func(L *lua.LState) int { return fileExists(h, L) },
		"info":   func(L *lua.LState) int { return luaFileInfo(h, L) },
		"watch":  watch,
	})
}

// ArgFile returns argument 1, the path of a file that the operator lets policies read.
func ArgFile(h *host.Host, L *lua.LState, what string) host.AllowedFile {
	p, err := h.File(object.ArgText(L, 1, what))
	if err != nil {
		L.RaiseError("%s: %v", what, err)
	}
	return p
}

// returnFileError returns an error about a file to Lua. It is a fault of the director unless the file is missing,
// because policies use a missing file as a switch that takes a server down.
func returnFileError(L *lua.LState, err error) int {
	if errors.Is(err, fs.ErrNotExist) {
		return host.ReturnError(L, err)
	}
	return host.ReturnError(L, localFailure(err))
}

// fileText reads the file in argument 1, up to the size in the options of argument 2.
func fileText(h *host.Host, L *lua.LState, what string) (text string, err error) {
	h.RequireActive(L, what)
	p, f := ArgFile(h, L, what), args.Optional(L, 2, what)
	most := f.Int("max", defaultMaxFile, 1, largestMaxFile)
	f.Raise()
	vm.Wait(L, func(context.Context) { text, err = p.Read(most) })
	return text, err
}

// fileRead implements file.read(path [, { max = }]).
func fileRead(h *host.Host, L *lua.LState) int {
	text, err := fileText(h, L, "file.read")
	if err != nil {
		return returnFileError(L, err)
	}
	L.Push(lua.LString(text))
	return 1
}

// fileYAML implements file.yaml(path [, { max = }]).
func fileYAML(h *host.Host, L *lua.LState) int {
	text, err := fileText(h, L, "file.yaml")
	if err != nil {
		return returnFileError(L, err)
	}
	value, err := decodeData(L, ".yaml", []byte(text))
	if err != nil && isDocument([]byte(text)) {
		// The YAML parser lacks some escapes of JSON, such as \/ and surrogate pairs.
		value, err = decodeData(L, ".json", []byte(text))
	}
	if err != nil {
		return returnFileError(L, fmt.Errorf("%s: %w", L.Get(1), err))
	}
	L.Push(value)
	return 1
}

// fileLines implements file.lines(path [, { max = }]): a list of the lines without their
// ends.
func fileLines(h *host.Host, L *lua.LState) int {
	text, err := fileText(h, L, "file.lines")
	if err != nil {
		return returnFileError(L, err)
	}
	t := L.NewTable()
	for line := range strings.Lines(text) {
		if t.Len() == maxLines {
			return returnFileError(L, fmt.Errorf("%s has more than %d lines", L.Get(1), maxLines))
		}
		t.Append(copyOf(strings.TrimSuffix(strings.TrimSuffix(line, "\n"), "\r")))
	}
	L.Push(t)
	return 1
}

// stat returns the state of the file or directory in argument 1.
func stat(h *host.Host, L *lua.LState, what string) (info os.FileInfo, err error) {
	h.RequireActive(L, what)
	p := ArgFile(h, L, what)
	vm.Wait(L, func(context.Context) { info, err = p.Stat() })
	return info, err
}

// fileExists implements file.exists(path).
func fileExists(h *host.Host, L *lua.LState) int {
	_, err := stat(h, L, "file.exists")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return returnFileError(L, err)
	}
	L.Push(lua.LBool(err == nil))
	return 1
}

// luaFileInfo implements file.info(path).
func luaFileInfo(h *host.Host, L *lua.LState) int {
	info, err := stat(h, L, "file.info")
	if err != nil {
		return returnFileError(L, err)
	}
	L.Push(object.View(L, "file info", FileInfo{int(info.Size()), float64(seconds(info.ModTime())), info.IsDir()}))
	return 1
}
