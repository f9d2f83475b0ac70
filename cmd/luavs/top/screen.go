package top

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"luavs/engine/control/request"
	"luavs/engine/status"
	"luavs/engine/status/summary"
)

// A screen is a view of the daemon, and what the user does with it.
type screen struct {
	view          summary.View
	lost          error // why the view is old
	query         summary.Query
	width, height int
	graphs        bool

	chosen     string // key of a virtual server, or address of a server of the open one
	held, help bool
	ended      bool
	message    string
	prompt     *prompt
	unsent     *command // to be sent
}

// A prompt is a line that the user types.
type prompt struct {
	question, text string
	done           func(text string)
}

// A command is for a virtual server as the user saw it.
type command struct {
	request.Command
	seen string
}

// opened returns the virtual server that is open, or nil.
func (s *screen) opened() *status.ServiceStatus {
	if v := s.view.Service; v != nil && v.Service == s.query.Service {
		return v
	}
	return nil
}

// choices returns what the user can choose, and the index of what is chosen.
func (s *screen) choices() (keys []string, at int) {
	if v := s.opened(); v != nil {
		for _, srv := range summary.WorstFirst(v.Servers) {
			keys = append(keys, srv.Addr)
		}
	} else {
		for _, r := range s.view.Rows {
			keys = append(keys, r.Service)
		}
	}
	return keys, max(0, slices.Index(keys, s.chosen))
}

func (s *screen) move(by int) {
	keys, at := s.choices()
	if len(keys) == 0 {
		return
	}
	at = min(max(0, at+by), len(keys)-1)
	s.chosen = keys[at]
	if s.opened() == nil && s.view.More > 0 && at+s.height > len(keys) {
		s.query.Limit = 2 * len(keys)
	}
}

// press handles a key: a character, or a name such as "up".
func (s *screen) press(key string) {
	const far = 1 << 20
	moves := map[string]int{"up": -1, "k": -1, "down": 1, "j": 1, "page up": -s.height / 2, "page down": s.height / 2, "home": -far, "end": far}
	s.message = ""
	switch {
	case key == "interrupt":
		s.ended = true
	case s.prompt != nil:
		s.edit(key)
	case s.help:
		s.help = false
	case moves[key] != 0:
		s.move(moves[key])
	default:
		s.command(key)
	}
}

func (s *screen) command(key string) {
	q := &s.query
	switch key {
	case "enter":
		s.move(0)
		if s.opened() == nil {
			q.Service = s.chosen
		}
	case "esc":
		if q.Service == "" {
			q.Find = ""
		}
		s.chosen, q.Service = q.Service, ""
	case "/":
		s.prompt = &prompt{"Search", q.Find, func(text string) { q.Find, q.Service = text, "" }}
	case "t":
		q.Trouble = !q.Trouble
	case "s":
		q.Sort = map[string]string{"": "name", "name": "connections", "connections": "rate"}[q.Sort]
	case "g":
		q.Sort = map[bool]string{false: "policy"}[q.Sort == "policy"]
	case "d", "m", "r":
		s.ask(map[string]string{"d": request.DoDrain, "m": request.DoMaintenance, "r": request.DoResume}[key])
	case " ":
		s.held = !s.held
	case "?":
		s.help = true
	case "q":
		s.ended = true
	}
}

func (s *screen) edit(key string) {
	p := s.prompt
	switch r, size := utf8.DecodeRuneInString(key); {
	case key == "esc":
		s.prompt = nil
	case key == "enter":
		s.prompt = nil
		p.done(strings.TrimSpace(p.text))
	case key == "backspace":
		_, size := utf8.DecodeLastRuneInString(p.text)
		p.text = p.text[:len(p.text)-size]
	case size == len(key) && unicode.IsPrint(r):
		p.text += key
	}
}

// ask asks for the reason of a command for the chosen server, and for more if it is the last one.
func (s *screen) ask(do string) {
	v := s.opened()
	if v == nil || len(v.Servers) == 0 {
		s.message = "Press enter to open a virtual server, then select one of its servers."
		return
	}
	_, at := s.choices()
	srv := summary.WorstFirst(v.Servers)[at]
	cmd := &command{request.Command{Do: do, Server: srv.Addr, Service: v.Service}, s.view.Seen}
	serving := slices.DeleteFunc(slices.Clone(v.Members), func(m status.MemberStatus) bool { return m.Guest || m.Weight == 0 })
	send := func(sure bool) {
		if !sure {
			s.message = "Cancelled."
			return
		}
		s.message, s.unsent = "", cmd
	}
	s.prompt = &prompt{question: "Reason for " + do + " of " + srv.Name + " in " + v.Name, done: func(why string) {
		cmd.Why = why
		if why != "" && len(serving) == 1 && serving[0].Addr == srv.Addr && do != request.DoResume {
			s.prompt = &prompt{question: "This is the last server in rotation. To confirm, type " + v.Name, done: func(name string) { send(name == v.Name) }}
		} else {
			send(why != "")
		}
	}}
}
