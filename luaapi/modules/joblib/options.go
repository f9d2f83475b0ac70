package joblib

import (
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/modules/checklib"
)

// options are the arguments of cron and every that follow the schedule.
type options struct {
	function                 lua.LValue
	name                     string
	zone                     *time.Location // nil: not set
	jitter, timeout, catchUp time.Duration
	isOnce                   bool

	// lacksOnce is true for a cron job that leaves open whether every director runs it.
	lacksOnce bool
}

// validName matches printable names without "#", which numbers unnamed jobs. It has no bound on the length,
// because compiling that would cost each start of the program 4 MB.
var validName = regexp.MustCompile(`^[^\pC#]+$`)

const maxName = 100 // characters

// readOptions reads (SCHEDULE, [OPTIONS,] f). The interval is 0 for cron. The options may also follow f.
func (s *Scheduler) readOptions(L *lua.LState, what string, interval time.Duration) options {
	o := options{function: L.Get(3)}
	table, comesFirst := L.Get(2).(*lua.LTable)
	if !comesFirst {
		o.function = L.Get(2)
		table = misuse.LastTable(L, what, 3)
	}
	f := args.Table(L, table, what)
	o.name = s.readName(f)
	o.zone = ReadZone(f, L.Get(1).String())
	o.jitter = max(0, checklib.ReadJitter(f, interval))
	o.timeout = f.Duration("timeout", 0, time.Millisecond)
	o.catchUp = f.Duration("catch_up", 0, time.Second)
	o.isOnce = f.Bool("once", false)
	isRandom := strings.Contains(L.Get(1).String(), "~")
	isCron := interval == 0
	o.lacksOnce = isCron && !f.Has("once") && !isRandom && !slices.Contains(s.rolls, o.function)
	if o.isOnce && isRandom {
		f.Mistake("once", `cannot be combined with "~", which gives each director another time; use jitter instead`)
	}
	if s.env.Loading.Load() {
		s.env.NoteAll(host.Here(L), f)
	} else {
		f.Raise()
	}
	return o
}

func (s *Scheduler) readName(f *args.Fields) string {
	name := f.String("name", "")
	switch {
	case name == "":
	case !validName.MatchString(name) || utf8.RuneCountInString(name) > maxName:
		f.Mistake("name", `want up to %d printable characters other than "#"`, maxName)
	case len(s.names[name]) > 0:
		f.Mistake("name", "another job is already named %q", name)
	default:
		return name
	}
	return ""
}

// ReadZone reads the field timezone for a schedule. It returns nil if there is none.
func ReadZone(f *args.Fields, schedule string) *time.Location {
	name := f.String("timezone", "")
	if name == "" {
		return nil
	}
	if strings.Contains(schedule, "TZ=") {
		f.Mistake("timezone", "cannot be combined with CRON_TZ")
		return nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		f.Mistake("timezone", `unknown time zone %q; want a name such as "Europe/Berlin" or "UTC"`, name)
	}
	return zone
}
