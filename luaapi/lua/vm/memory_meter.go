package vm

import (
	"reflect"
	"unsafe"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/lua/bytecode"
)

// Sizes of values in bytes, including Go's overhead.
const (
	tableSize    = 96
	slotSize     = 16  // a value in an array or on a stack
	entrySize    = 128 // of a table with keys: in the map, the list of keys and their index
	deadKeySize  = 64  // in the list of keys and their index
	functionSize = 80
	upvalueSize  = 64
	userdataSize = 64
	threadSize   = 1 << 10
	numberSize   = 8
	textSize     = 16      // of a string, plus its bytes
	depthSize    = 2 << 10 // of a protected call on the stack of a goroutine
)

// A tally is what a meter has counted.
type tally struct {
	bytes      int
	entries    int // of all tables
	emptySlots int // in their arrays
	fullLists  int
}

// A memoryMeter adds up the sizes of a VM's values, each of them once.
type memoryMeter struct {
	tally
	seen    addressSet
	pending []lua.LValue

	// Each value that the meter finds is removed from sought, which may be nil.
	sought *keySet

	// skipsVariables leaves out the values of the variables of Lua functions and threads.
	skipsVariables bool

	// The meter lists these values for those that look at them more closely.
	functions    []*lua.LFunction // those written in Lua
	threads      []*lua.LState
	withDeadKeys []*lua.LTable
}

// A Holder is the value of a userdata that refers to Lua values.
type Holder interface{ Held() []lua.LValue }

// measureMemory frees what the script has deleted, and counts all reachable values.
func (v *VM) measureMemory() *memoryMeter {
	s := &memoryMeter{seen: addressSet{}}
	s.addVM(v)
	if len(s.withDeadKeys) > 0 {
		v.dropDeadKeys(s)
	}
	return s
}

func (s *memoryMeter) addVM(v *VM) {
	s.add(v.main.G.Global)
	s.add(v.main.G.Registry)
	for _, value := range v.heldValues {
		s.add(value)
	}
	v.mu.Lock()
	for t := range v.tasks {
		s.addTask(t)
	}
	v.mu.Unlock()
	s.addAllPending()
}

func (s *memoryMeter) addAllPending() {
	for len(s.pending) > 0 {
		s.addNextPending()
	}
}

func (s *memoryMeter) addNextPending() {
	last := len(s.pending) - 1
	value := s.pending[last]
	s.pending = s.pending[:last]
	s.addContents(value)
}

// addTask counts the values and nested calls of a task. The task itself, about 12 kB,
// does not count, because Limits.Tasks limits their number.
func (s *memoryMeter) addTask(t *task) {
	for i, th := range t.threads {
		if i < ownThreads {
			s.bytes -= threadSize + stateOptions.RegistrySize*slotSize
		} else {
			s.bytes += depthSize
		}
		s.add(th.l)
	}
	for _, e := range t.caught {
		s.add(e.text)
	}
}

// ownThreads is how many threads each task has without nested calls: its own and that of
// the function it calls.
const ownThreads = 2

// add counts a value. If it refers to others, they are counted later.
func (s *memoryMeter) add(v lua.LValue) {
	if s.sought != nil {
		s.sought.remove(v)
	}
	switch v := v.(type) {
	case lua.LNumber:
		s.bytes += numberSize
	case lua.LString:
		s.addText(string(v))
	case *lua.LTable:
		s.addOnce(v, unsafe.Pointer(v), tableSize)
	case *lua.LFunction:
		s.addOnce(v, unsafe.Pointer(v), functionSize)
	case *lua.LUserData:
		s.addOnce(v, unsafe.Pointer(v), userdataSize)
	case *lua.LState:
		s.addOnce(v, unsafe.Pointer(v), threadSize)
	}
}

func (s *memoryMeter) addText(text string) {
	isNew := text != "" && s.seen.add(unsafe.Pointer(unsafe.StringData(text)))
	if isNew {
		s.bytes += textSize + len(text)
	}
}

func (s *memoryMeter) addOnce(v lua.LValue, p unsafe.Pointer, size int) {
	if p != nil && s.seen.add(p) {
		s.bytes += size
		s.pending = append(s.pending, v)
	}
}

// addContents counts the values that v refers to.
func (s *memoryMeter) addContents(v lua.LValue) {
	switch v := v.(type) {
	case *lua.LTable:
		s.addTable(v)
	case *lua.LFunction:
		s.addFunction(v)
	case *lua.LUserData:
		s.add(v.Metatable)
		s.addObject(v.Value)
	case *lua.LState:
		s.addThread(v)
	}
}

// addObject counts what the value of a userdata refers to. A struct, such as an HTTP response, shows its exported fields
// to Lua. It cannot be a [Holder], because it shows its methods too.
func (s *memoryMeter) addObject(object any) {
	if h, isHolder := object.(Holder); isHolder {
		for _, value := range h.Held() {
			s.add(value)
		}
	}
	record := reflect.ValueOf(object)
	if record.Kind() != reflect.Struct {
		return
	}
	s.bytes += int(record.Type().Size())
	for i := range record.NumField() {
		switch field := record.Field(i); {
		case field.Kind() == reflect.String:
			s.addText(field.String())
		case field.Type() == reflect.TypeFor[*lua.LTable]():
			s.add((*lua.LTable)(field.UnsafePointer()))
		case field.Kind() == reflect.Map && field.Type().ConvertibleTo(reflect.TypeFor[map[string][]string]()):
			s.addHeader(field)
		}
	}
}

// addHeader counts the header of a response, which takes memory even if Lua code never reads it.
func (s *memoryMeter) addHeader(header reflect.Value) {
	for name, values := range header.Seq2() {
		s.addText(name.String())
		for _, value := range values.Seq2() {
			s.addText(value.String())
		}
	}
}

func (s *memoryMeter) addFunction(f *lua.LFunction) {
	s.bytes += len(f.Upvalues) * upvalueSize
	if !f.IsG {
		s.add(f.Env)
		if bytecode.IsLoaded(f.Proto) {
			eachProto(f.Proto, s.seen, s.addCode)
		}
		if s.skipsVariables {
			return
		}
		s.functions = append(s.functions, f)
	}
	for _, u := range f.Upvalues {
		if u != nil {
			s.add(u.Value())
		}
	}
}

func (s *memoryMeter) addCode(p *lua.FunctionProto) {
	s.bytes += bytecode.Size(p)
	s.addText(p.SourceName)
	for _, constant := range p.Constants {
		s.add(constant)
	}
}

func (s *memoryMeter) addTable(t *lua.LTable) {
	in := internalsOf(t)
	if in.deadKeys() > 0 {
		s.withDeadKeys = append(s.withDeadKeys, t)
	}
	if isFullList(t) {
		s.fullLists++
	}
	// gopher-lua reserves 2 kB for the first field that is assigned to an empty table, ten times what is counted.
	if isOversized(in.strdict) {
		in.strdict = shrunk(in.strdict)
	}
	s.add(t.Metatable)
	s.bytes += cap(in.array)*slotSize + in.liveKeys()*entrySize + in.deadKeys()*deadKeySize
	s.entries += in.liveKeys()
	for _, v := range in.array {
		if v == lua.LNil {
			s.emptySlots++
			continue
		}
		s.entries++
		s.add(v)
	}
	for k, v := range in.strdict {
		// Passing the key to add would allocate.
		if s.sought != nil {
			s.sought.remove(lua.LString(k))
		}
		s.addText(k)
		s.add(v)
	}
	for k, v := range in.dict {
		s.add(k)
		s.add(v)
	}
}

func (s *memoryMeter) addThread(l *lua.LState) {
	stack := threadStack(l)
	s.bytes += cap(stack) * slotSize
	if s.skipsVariables {
		return
	}
	s.threads = append(s.threads, l)
	if th := threadOf(l); th != nil && th.body != nil {
		s.add(th.body)
	}
	for _, v := range stack {
		if v != nil {
			s.add(v)
		}
	}
}

// An addressSet holds addresses of values: by page, one bit for every 16 bytes. Go does
// not move values on the heap.
type addressSet map[uintptr]*[pageBytes / 16 / 64]uint64

const pageBytes = 8 << 10

// add adds an address and reports whether it is new.
func (m addressSet) add(p unsafe.Pointer) bool {
	at := uintptr(p)
	page := m[at/pageBytes]
	if page == nil {
		page = new([pageBytes / 16 / 64]uint64)
		m[at/pageBytes] = page
	}
	n := at % pageBytes / 16
	word, bit := &page[n/64], uint64(1)<<(n%64)
	fresh := *word&bit == 0
	*word |= bit
	return fresh
}
