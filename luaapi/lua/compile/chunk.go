package compile

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"

	lua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/ast"
	"github.com/yuin/gopher-lua/parse"

	"luavs/internal/files/textfile"
	"luavs/luaapi/lua/bytecode"
)

// MaxSize is the size of the largest file in bytes.
const MaxSize = 16 << 20

// A Chunk is a compiled Lua file. It is immutable, so any number of VMs can share it.
type Chunk struct {
	name    string
	text    string
	proto   *lua.FunctionProto
	globals []Use
	repeats []Repeat
	lookups map[callSite][]Lookup

	// Computed from the text on first use, because only messages and few modules need them.
	lines func() []string
	calls func() map[int][]*call // by line
}

// Parse compiles src, the content of the file called name. It returns mistakes as
// [Errors].
func Parse(name string, src []byte) (*Chunk, error) { return newChunk(name, src, false) }

// ParseFunction is Parse for a text whose global variables can be those of another table. The
// compiled chunk takes the function (concat) of package vm and returns the text as a function.
// Its code counts towards the memory limit of a VM.
func ParseFunction(name string, src []byte) (*Chunk, error) { return newChunk(name, src, true) }

func newChunk(name string, src []byte, asFunction bool) (*Chunk, error) {
	if len(src) > MaxSize {
		return nil, Errors{{File: name, Line: 1, Message: fmt.Sprintf("the file has %d bytes; the limit is %d", len(src), MaxSize)}}
	}
	text := sourceText(src)
	c := &Chunk{
		name:  name,
		text:  text,
		lines: sync.OnceValue(func() []string { return splitLines(text) }),
		calls: sync.OnceValue(func() map[int][]*call { return callsIn(text) }),
	}
	errs := c.compile(text, asFunction)
	for _, err := range errs {
		err.File = name
		err.Excerpt = c.Excerpt(err.Line, err.Column)
	}
	if len(errs) > 0 {
		return nil, errs
	}
	return c, nil
}

// compile runs the steps that the package documentation describes.
func (c *Chunk) compile(text string, asFunction bool) Errors {
	tokens, errs := scan(text)
	found := check(tokens)
	errs = append(errs, found.errs...)
	if len(errs) > 0 {
		return explainComments(text, tokens, errs).sorted()
	}
	c.repeats, c.lookups = found.repeats, lookupsIn(found.calls)
	stmts, perr := parse.Parse(forParser(text), c.name)
	if perr != nil {
		return Errors{{Line: 1, Message: parserFailed + strings.TrimSpace(perr.Error())}}
	}
	n := &normalizer{}
	stmts = n.chunk(stmts)
	if n.err != nil {
		return Errors{n.err}
	}
	if asFunction {
		stmts = returnFunction(stmts)
	}
	proto, cerr := lua.Compile(stmts, c.name)
	if cerr != nil {
		return Errors{compileError(cerr)}
	}
	if err := n.hidden.restore(proto); err != nil {
		return Errors{err}
	}
	repairCode(proto)
	qualifyCallNames(proto)
	if asFunction {
		bytecode.MarkLoaded(proto)
	}
	c.proto, c.globals = proto, globalsOf(nil, proto, false)
	return nil
}

// sourceText returns src as UTF-8, without the text of a #! line.
// The end of that line stays, so that lines keep their numbers.
func sourceText(src []byte) string {
	src = textfile.Decode(src)
	if bytes.HasPrefix(src, []byte("#")) {
		i := bytes.IndexAny(src, "\r\n")
		if i < 0 {
			i = len(src)
		}
		src = src[i:]
	}
	return string(src)
}

// splitLines splits text into lines as Lua counts them.
func splitLines(text string) []string {
	if strings.Contains(text, "\r") {
		text = strings.NewReplacer("\r\n", "\n", "\n\r", "\n", "\r", "\n").Replace(text)
	}
	return strings.Split(text, "\n")
}

// parserFailed begins the message for a text that check accepts and gopher-lua's
// parser does not. FuzzParse looks for such texts.
const parserFailed = "gopher-lua: "

// gotoLine finds the line number in a message of gopher-lua about goto.
var gotoLine = regexp.MustCompile(`at line (\d+)`)

func compileError(err error) *Error {
	var e *lua.CompileError
	if !errors.As(err, &e) {
		return &Error{Line: 1, Message: err.Error()}
	}
	line := e.Line
	if m := gotoLine.FindStringSubmatch(e.Message); m != nil {
		line, _ = strconv.Atoi(m[1])
	}
	if strings.HasPrefix(e.Message, "label ") {
		line-- // gopher-lua adds one in this message
	}
	return &Error{Line: max(line, 1), Message: e.Message}
}

// Name returns the name of the file.
func (c *Chunk) Name() string { return c.name }

// Proto returns the compiled chunk.
func (c *Chunk) Proto() *lua.FunctionProto { return c.proto }

// Tree returns the statements as they are written. It parses the text again, because a tree takes much memory.
func (c *Chunk) Tree() []ast.Stmt {
	stmts, _ := parse.Parse(forParser(c.text), c.name) // it has succeeded before
	return stmts
}

// Excerpt returns the source line with its number. If col is in the line, a second line
// has a caret below it.
func (c *Chunk) Excerpt(line, col int) string { return excerpt(c.lines(), line, col) }
