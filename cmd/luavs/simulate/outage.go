package simulate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"luavs/checks/check"
	"luavs/engine/status/summary"
	"luavs/luaapi/bind/host"
)

// An Outage is a story without a file: the policies run with all servers well, and then some die.
type Outage struct {
	Policies []string         // paths of files
	Allow    host.Permissions // files and variables are the real ones
	Down     []string         // names and addresses
	At       time.Time
	For      time.Duration
}

const (
	warmUp      = 2 * time.Minute  // before the outage
	outageLimit = 10 * time.Minute // of real time
)

// Play prints what would happen. Calls succeed, and nothing is sent or started.
func (o Outage) Play(w io.Writer) error {
	text, err := o.simulate()
	io.WriteString(w, text)
	return err
}

// simulate plays the outage, and returns what Play prints.
func (o Outage) simulate() (string, error) {
	var b strings.Builder
	err := inVirtualTime(outageLimit, func() error {
		lifetime, end := context.WithCancel(context.Background())
		defer end()
		at := newSite(lifetime, "")
		at.redactor = &redactor{site: at}
		at.lenient, at.allow, at.getenv = true, o.Allow, at.redactor.lookupEnv
		defer at.end()
		d := at.directors[0]
		err := o.play(d)
		if err != nil {
			return err
		}
		return o.print(&b, d)
	})
	if errors.Is(err, ErrTooLong) {
		return "", err
	}
	return b.String(), err
}

func (o Outage) play(d *director) error {
	d.begin(o.At.Add(-warmUp))
	for _, path := range o.Policies {
		text, err := readText(path)
		if err != nil {
			return err
		}
		d.files.savePolicy(path, text)
	}
	if err := d.start(); err != nil {
		return err
	}
	pass(warmUp - time.Millisecond) // what is due at o.At belongs to the story
	d.timeline.restart()
	for _, name := range o.Down {
		addrs, err := d.addressesOf(name)
		if err != nil {
			return err
		}
		for _, addr := range addrs {
			d.setBehaviour(addr, behaviour{Reply: check.Reply{Reach: check.Dead}})
		}
	}
	pass(o.For)
	return nil
}

func (o Outage) print(to io.Writer, d *director) error {
	fmt.Fprintf(to, "At %s, the simulated outage of %s begins.\n\n", o.At.Format("2006-01-02 15:04 MST"), strings.Join(o.Down, ", "))
	for _, line := range d.all() {
		fmt.Fprintln(to, line)
	}
	p := d.process.Load()
	all, err := p.Engine.Stream(p.ctx)
	if err != nil {
		return err
	}
	v, err := summary.Look(all, nil, summary.Query{})
	fmt.Fprintf(to, "\nAfter %v: %v\n", o.For, v.Summary)
	w := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	for _, s := range d.services() {
		if (summary.Query{Trouble: true}).Selects(&s) {
			fmt.Fprintf(w, "\n%s\n", s.Name)
			for _, srv := range d.standings(s, s.View.Spec.ServiceKey) {
				fmt.Fprintf(w, "  %v\n", srv)
			}
		}
	}
	w.Flush()
	for _, fault := range slices.Clone(d.faults) {
		err = errors.Join(err, errors.New(fault))
	}
	return err
}
