package cli

import (
	"encoding"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/daemon"
	"luavs/engine/health/datapath"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
)

// defaultSocket is the path of the admin socket of the daemon.
const defaultSocket = "/run/luavs/luavs.sock"

// listenFlag leaves socket empty unless it is given, so that [newClient] can prefer it to the environment.
func listenFlag(socket *string) cli.Flag {
	return socketFlag(socket, "`PATH` of the daemon's admin socket, which "+listenVariable+" can also set")
}

func socketFlag(socket *string, usage string) cli.Flag {
	return &cli.StringFlag{Name: "listen", Usage: usage, DefaultText: defaultSocket, Destination: socket, Validator: refuseBlank}
}

func dataplaneFlag(d *daemon.Dataplane) cli.Flag {
	return choiceFlag("dataplane", d, "`NAME` of the data plane: kernel (IPVS), proxy (LuaVS forwards the traffic) or memory (simulated IPVS; checks and programs still run)",
		daemon.Kernel, daemon.Proxy, daemon.Memory)
}

func pathMarksFlag(marks *datapath.FWMarkRange) cli.Flag {
	*marks = datapath.DefaultFWMarks
	return textFlag("path-marks", marks, "`RANGE` of firewall marks for checks with via = \"service\"; LuaVS owns every service in it")
}

func shareFlag(fields *[]string) cli.Flag {
	return listFlag("share", fields, "join a cluster: a `FIELD=VALUE` of share {...}, such as etcd=https://10.0.0.5:2379")
}

// The functions below declare a flag that writes to a variable. The value of the variable is the default.
// A word in back quotes names the value in the help.

func stringFlag(name string, value *string, usage string) cli.Flag {
	flag := optionalStringFlag(name, value, usage)
	flag.Validator = refuseBlank
	return flag
}

// optionalStringFlag accepts an empty value. It is for flags without which a command does no more than with them.
func optionalStringFlag(name string, value *string, usage string) *cli.StringFlag {
	return &cli.StringFlag{Name: name, Usage: usage, Value: *value, DefaultText: *value, Destination: value}
}

func boolFlag(name string, value *bool, usage string) cli.Flag {
	return &cli.BoolFlag{Name: name, Usage: usage, Destination: value}
}

// listFlag collects the values of a repeated flag. Commas in a value are text.
func listFlag(name string, values *[]string, usage string) cli.Flag {
	return funcFlag(name, usage+" (repeatable)", func(text string) error {
		*values = append(*values, text)
		return nil
	})
}

// choiceFlag accepts one of some words. The first is the default.
func choiceFlag[T ~string](name string, value *T, usage string, choices ...T) cli.Flag {
	*value = choices[0]
	flag := funcFlag(name, usage, func(text string) error {
		if !slices.Contains(choices, T(text)) {
			return errors.New("want " + anyOf(choices))
		}
		*value = T(text)
		return nil
	})
	flag.DefaultText = string(*value)
	return flag
}

// anyOf joins two or more words as in "a, b or c".
func anyOf[T ~string](words []T) string {
	last := len(words) - 1
	return textfmt.ShortList(words[:last], last, ", ") + " or " + string(words[last])
}

type textValue interface {
	encoding.TextMarshaler
	encoding.TextUnmarshaler
}

func textFlag(name string, value textValue, usage string) cli.Flag {
	flag := optionalFuncFlag(name, usage, func(text string) error { return value.UnmarshalText([]byte(text)) })
	initial, _ := value.MarshalText() // without it, the help shows no default
	flag.DefaultText = strings.ToLower(string(initial))
	return flag
}

// A durationRange has the values that a flag accepts, and how an error describes them.
type durationRange struct {
	min, max    time.Duration
	description string
}

var (
	anyDuration      = durationRange{math.MinInt64, math.MaxInt64, "a time such as 90s, 2h or 3d"}
	positiveDuration = durationRange{time.Nanosecond, math.MaxInt64, anyDuration.description}
)

func durationFlag(name string, value *time.Duration, accepted durationRange, usage string) *cli.GenericFlag {
	flag := funcFlag(name, usage, func(text string) error {
		d, err := schedule.ParseDuration(text)
		if err != nil || d < accepted.min || d > accepted.max {
			return errors.New("want " + accepted.description)
		}
		*value = d
		return nil
	})
	if *value != 0 {
		flag.DefaultText = textfmt.ShortDuration(*value)
	}
	return flag
}

// funcFlag calls set for each use of the flag, in the order of the command line.
func funcFlag(name, usage string, set setter) *cli.GenericFlag {
	return optionalFuncFlag(name, usage, func(text string) error {
		if err := refuseBlank(text); err != nil {
			return err
		}
		return set(text)
	})
}

// optionalFuncFlag is like funcFlag, but passes on an empty value.
func optionalFuncFlag(name, usage string, set setter) *cli.GenericFlag {
	return &cli.GenericFlag{Name: name, Usage: usage, Value: set}
}

// A setter is a [cli.Value] that stores nothing itself.
type setter func(text string) error

func (set setter) Set(text string) error { return set(text) }
func (set setter) Get() any              { return set }
func (set setter) String() string        { return "" }

// A switchFlag takes a value only after an equals sign. Without one, its value is "true".
type switchFlag struct{ *cli.GenericFlag }

func (switchFlag) IsBoolFlag() bool { return true }
func (switchFlag) TakesValue() bool { return false }

// refuseBlank keeps a script with an unset variable from doing what the command does without the flag, such as acting
// on every virtual server, or on another daemon.
func refuseBlank(value string) error {
	if isBlank(value) {
		return errors.New("it is empty, perhaps because a variable is not set; give a value, or omit the flag")
	}
	return nil
}

func isBlank(word string) bool { return strings.TrimSpace(word) == "" }
