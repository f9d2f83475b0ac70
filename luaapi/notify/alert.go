package notify

import (
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/internal/charge"
	"luavs/luaapi/object"
)

// The kinds of messages and alerts.
const (
	problemKind  = "problem"
	resolvedKind = "resolved"
	noteKind     = "note"
	testKind     = "test"
)

// A severity says how urgent an alert is. The words are those of PagerDuty and of most Prometheus rules.
type severity string

const (
	critical          = severity(model.Critical)
	warning           = severity(model.Warning)
	info     severity = "info"
)

// An alertName says what sort of thing an alert is about. It is the name of a problem, or the kind of a remark.
type alertName string

// removed is the name of a resolved problem of which only the key was saved.
const removed alertName = "removed"

// An alert is one problem or note, in fields for programs. From the first message to the one that resolves
// it, only Kind and Summary change.
type alert struct {
	Kind     string    `json:"kind"`
	Name     alertName `json:"name"`
	Key      string    `json:"key"`
	Severity severity  `json:"severity"`
	Service  string    `json:"service"`
	Server   string    `json:"server"`
	Director string    `json:"director"` // empty if the alert is that of a whole cluster or pair
	Summary  string    `json:"summary"`
}

// subject names what the alert is about, such as "web1 in shop".
func (a alert) subject() string {
	return model.Problem{ServiceName: a.Service, Server: a.Server}.Subject()
}

func (a alert) resolvedAs(summary string) alert {
	a.Kind, a.Summary = resolvedKind, resolvedPrefix+summary
	return a
}

// An origin is who raises alerts. It keeps the keys of different policies and directors apart.
type origin struct{ director, policy string }

func sum(text string) uint32 { return crc32.ChecksumIEEE([]byte(text)) }

// identify gives an alert the key of the problem with an ID.
func (o origin) identify(a alert, id problemID) alert {
	a.Key = fmt.Sprintf("luavs-%08x-%08x", sum(o.director+" "+o.policy), id)
	a.Director = o.director
	return a
}

// remark returns the alert for a note or a test, which nothing resolves.
func (o origin) remark(kind, text string) alert {
	return o.identify(alert{Kind: kind, Name: alertName(kind), Severity: info, Summary: text}, problemID(sum(kind+" "+text)))
}

// ownOrigin returns the origin of what concerns this director alone.
func (n *Notifier) ownOrigin() origin {
	o := origin{policy: filepath.Base(n.host.Name)}
	if list := n.problemList(); list != nil {
		o.director = list.Director
	}
	if o.director == "" {
		o.director, _ = os.Hostname() // without one, the key is only less specific
	}
	return o
}

// serversOrigin returns the origin of problems with servers, which any director of a cluster may resolve.
func (n *Notifier) serversOrigin() origin {
	o := n.ownOrigin()
	if charge.IsCluster(n.host) {
		o.director = ""
	}
	return o
}

// pairOrigin returns the origin of the problems that a VRRP master reports. It is the same on all directors.
func (n *Notifier) pairOrigin() origin { return origin{policy: n.ownOrigin().policy} }

// A notice is a message with its alerts, and with the fields of the first, which the subject is about. Its JSON
// form is what notify.webhook sends.
type notice struct {
	Message
	Key      string   `json:"key"`
	Severity severity `json:"severity"`
	Service  string   `json:"service"`
	Server   string   `json:"server"`
	Alerts   []alert  `json:"alerts"`

	headline string // the subject without addresses, times and causes of critical problems; may be empty
}

func newNotice(m Message, alerts []alert) notice {
	first := alerts[0]
	return notice{Message: m, Key: first.Key, Severity: first.Severity, Service: first.Service, Server: first.Server, Alerts: alerts}
}

func (m notice) beginsCriticalProblem() bool { return m.Kind == problemKind && m.Severity == critical }

// noticeOf returns a notice with one line for each alert.
func noticeOf(alerts ...alert) notice {
	var texts []string
	for _, a := range alerts {
		texts = append(texts, a.Summary)
	}
	return newNotice(Message{Kind: alerts[0].Kind, Subject: texts[0], Text: strings.Join(texts, "\n")}, alerts)
}

// table returns the notice for Lua functions.
func (m notice) table(L *lua.LState) *lua.LTable {
	t := textTable(L, map[string]string{
		"kind": m.Kind, "subject": m.Subject, "text": m.Text, "host": m.Host, "policy": m.Policy,
		"key": m.Key, "severity": string(m.Severity), "service": m.Service, "server": m.Server,
	})
	t.RawSetString("alerts", object.List(L, m.Alerts, func(a alert) lua.LValue {
		return textTable(L, map[string]string{
			"kind": a.Kind, "name": string(a.Name), "key": a.Key, "severity": string(a.Severity),
			"service": a.Service, "server": a.Server, "director": a.Director, "summary": a.Summary,
		})
	}))
	return t
}

func textTable(L *lua.LState, fields map[string]string) *lua.LTable {
	t := L.CreateTable(0, len(fields))
	for name, text := range fields {
		t.RawSetString(name, lua.LString(text))
	}
	return t
}
