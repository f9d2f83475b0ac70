package host

import (
	"fmt"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/textfmt"
	"luavs/luaapi/lua/vm"
)

// This file knows which line of which CSV file each row of data.load came from, so that an error in a loop over the
// rows can name that line. The rows themselves stay plain tables. Callers must hold the VM lock.

const (
	csvIndexSlot vm.Slot[CSVIndex] = "luavs.csvrow"

	// maxCalls is how many of the innermost calls are searched for a row.
	maxCalls = 10

	// maxFields is how many fields a description names.
	maxFields = 12
)

// A CSVFile is a CSV file that a policy has loaded.
type CSVFile struct {
	Name  string
	Lines map[*lua.LTable]int
}

// An CSVIndex has the files of a policy that is loading. A nil CSVIndex knows no rows.
type CSVIndex struct {
	files   []CSVFile
	atError string
}

// BeginCSVIndex gives a VM an empty index.
func BeginCSVIndex(L *lua.LState) { csvIndexSlot.Set(L, &CSVIndex{}) }

// EndCSVIndex drops the index, which would keep all rows in memory.
func EndCSVIndex(L *lua.LState) { csvIndexSlot.Clear(L) }

// CSVIndexOf returns the index of a VM, or nil.
func CSVIndexOf(L *lua.LState) *CSVIndex { return csvIndexSlot.Get(L) }

// Add records the rows of a file.
func (x *CSVIndex) Add(f CSVFile) {
	if x != nil && len(f.Lines) > 0 {
		x.files = append(x.files, f)
	}
}

// InUse describes the row in the innermost local variable of a thread that holds one. It returns "" if there is none.
func (x *CSVIndex) InUse(L *lua.LState) string {
	if x == nil || len(x.files) == 0 {
		return ""
	}
	for level := range maxCalls {
		call, exists := L.GetStack(level)
		if !exists {
			break
		}
		for _, table := range slices.Backward(localTables(L, call)) {
			if text := x.describe(table); text != "" {
				return text
			}
		}
	}
	return ""
}

// NoteError remembers the row in use while an error is raised, because its calls are gone when it is reported.
func (x *CSVIndex) NoteError(L *lua.LState) {
	if x != nil {
		x.atError = x.InUse(L)
	}
}

// AtError returns what [CSVIndex.InUse] returned at the last error.
func (x *CSVIndex) AtError() string {
	if x == nil {
		return ""
	}
	return x.atError
}

func localTables(L *lua.LState, call *lua.Debug) (tables []*lua.LTable) {
	for number := 1; ; number++ {
		name, value := L.GetLocal(call, number)
		// Beyond the variables, registers may still hold a row of a loop that has ended.
		if name == "" || name == "(*temporary)" {
			return tables
		}
		if table, isTable := value.(*lua.LTable); isTable {
			tables = append(tables, table)
		}
	}
}

// describe names only the fields of a row, because their values may be secret.
func (x *CSVIndex) describe(row *lua.LTable) string {
	for _, f := range x.files {
		line, isRow := f.Lines[row]
		if !isRow {
			continue
		}
		var fields []string
		row.ForEach(func(key, _ lua.LValue) { fields = append(fields, fmt.Sprintf("%.40q", key.String())) })
		slices.Sort(fields)
		return fmt.Sprintf("the current row is line %d of %s, which has values for %s",
			line, f.Name, textfmt.ShortList(fields, maxFields, ", "))
	}
	return ""
}
