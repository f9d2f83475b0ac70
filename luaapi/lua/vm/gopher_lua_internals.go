package vm

import (
	"unsafe"

	lua "github.com/yuin/gopher-lua"
)

// tableInternals has the memory layout of a [lua.LTable]. gopher-lua shows neither the
// capacity of a table nor the keys that it keeps of deleted entries.
type tableInternals struct {
	Metatable lua.LValue
	array     []lua.LValue
	dict      map[lua.LValue]lua.LValue
	strdict   map[string]lua.LValue
	keys      []lua.LValue
	k2i       map[lua.LValue]int
}

// mapInternals is the beginning of a Go map. It is only read, so a change in Go can corrupt nothing.
type mapInternals struct {
	_      uint64
	_, _   uintptr
	dirLen int // 0 if the map has room for only smallMap entries
}

const smallMap = 8

// isOversized reports whether a map has few entries, but room for many.
func isOversized(m map[string]lua.LValue) bool {
	return m != nil && len(m) <= smallMap && (*(**mapInternals)(unsafe.Pointer(&m))).dirLen > 0
}

// threadInternals is the beginning of a [lua.LState].
type threadInternals struct {
	G       *lua.Global
	Parent  *lua.LState
	Env     *lua.LTable
	Panic   func(*lua.LState)
	Dead    bool
	Options lua.Options
	stop    int32
	reg     *registryInternals
	stack   struct{ kind, calls unsafe.Pointer } // an interface with a *callStackInternals

	alloc        *struct{}
	currentFrame *frameInternals
}

func threadInternalsOf(l *lua.LState) *threadInternals { return (*threadInternals)(unsafe.Pointer(l)) }

// callStackInternals is the call stack of a thread, which has room for 8 calls in each segment.
type callStackInternals struct {
	segments []unsafe.Pointer
	segIdx   uint16 // the segment in use
}

// maxCalls is how many calls can be inside each other, as LUAI_MAXCALLS of Lua 5.1.
const maxCalls = 20_000

// growCallStack doubles the call stack of a thread if it may soon be full. It returns how many more
// calls there is room for. gopher-lua would reserve the room for all of them at once.
func growCallStack(l *lua.LState) int {
	s := callStackOf(l)
	size := len(s.segments)
	if free := size - int(s.segIdx) - 1; free < size/2 && size < maxCalls/lua.FramesPerSegment {
		s.segments = append(s.segments, make([]unsafe.Pointer, min(size, maxCalls/lua.FramesPerSegment-size))...)
	}
	return (len(s.segments) - int(s.segIdx) - 1) * lua.FramesPerSegment
}

// registryInternals is the beginning of the stack of a thread.
type registryInternals struct{ array []lua.LValue }

// debugInternals is the beginning of a [lua.Debug].
type debugInternals struct{ frame *frameInternals }

// frameInternals is the beginning of the call of a function.
type frameInternals struct {
	Idx    int
	Fn     *lua.LFunction
	Parent *frameInternals
	Pc     int // of the next instruction

	Base, LocalBase int // in the stack of the thread
}

func frameOf(dbg *lua.Debug) *frameInternals { return (*debugInternals)(unsafe.Pointer(dbg)).frame }

func (f *frameInternals) runsLua() bool { return f.Fn != nil && !f.Fn.IsG && f.Pc > 0 }

// Caller returns the Lua function that reads a value or calls a library function, in which L is
// now, and the index of the instruction that does. It returns nil if that is no Lua code.
func Caller(L *lua.LState) (proto *lua.FunctionProto, pc int) {
	dbg, ok := L.GetStack(1)
	if !ok {
		return nil, 0
	}
	frame := frameOf(dbg)
	if !frame.runsLua() {
		return nil, 0
	}
	return frame.Fn.Proto, frame.Pc - 1
}

// internalsOf returns t as tableInternals. A test compares the layouts.
func internalsOf(t *lua.LTable) *tableInternals { return (*tableInternals)(unsafe.Pointer(t)) }

// threadStack returns the stack of a thread as far as it has grown.
func threadStack(l *lua.LState) []lua.LValue {
	return threadInternalsOf(l).reg.array
}

func callStackOf(l *lua.LState) *callStackInternals {
	return (*callStackInternals)(threadInternalsOf(l).stack.calls)
}

// callDepth returns about how many calls are inside each other.
func callDepth(l *lua.LState) int { return int(callStackOf(l).segIdx) * lua.FramesPerSegment }
