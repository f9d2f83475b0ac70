package vrrp

import (
	"bytes"
	"fmt"
	"net"
	"time"
)

const (
	probeSoon  = 2 * time.Second // after a take-over, and while another machine answers
	probeEvery = time.Minute

	// deafPatience is how often the deaf master with the higher MAC sees a rival before it steps back. If
	// the rival is deaf too, that one has stepped back by then.
	deafPatience = 3
)

// A lookout finds other holders of the addresses by ARP and neighbour discovery, which work where adverts
// are lost.
type lookout struct {
	next      time.Time // of the next probe; zero: none is planned
	deaf      bool
	sightings int // in a row
}

func (l lookout) before(t time.Time) time.Time {
	if l.next.IsZero() {
		return t
	}
	return earlier(l.next, t)
}

// lookAround asks for a probe if one is due.
func (in *instance) lookAround(now time.Time) {
	l, deaf := &in.lookout, in.isDeaf()
	if !in.speaks || in.m.role != master && !deaf {
		*l = lookout{}
		in.report(rivalProblem, "")
		return
	}
	pause := probeSoon
	if deaf {
		pause = in.Spec.Every
	}
	switch {
	case deaf != l.deaf:
		*l = lookout{next: now, deaf: deaf}
	case l.next.IsZero():
		l.next = now.Add(pause)
	}
	if !now.Before(l.next) {
		l.next = now.Add(pause)
		in.loop.probes[in] = in.targets()
	}
}

func (in *instance) targets() (all []target) {
	for _, a := range in.Spec.Addresses {
		if l := in.loop.links.get(a.Interface); l.up && len(l.mac) == macSize { // a tunnel has no neighbours
			all = append(all, target{l.index, [macSize]byte(l.mac), a.Prefix.Addr()})
		}
	}
	return all
}

// noteAnswers takes the result of a probe.
func (in *instance) noteAnswers(now time.Time, asked []target, answers map[target][]net.HardwareAddr) {
	if in.lookout.next.IsZero() {
		return
	}
	in.wakeUp()
	for _, t := range asked {
		for _, mac := range answers[t] {
			if !in.loop.links.isOwn(mac) {
				in.noteRival(now, t, mac)
				return
			}
		}
	}
	in.report(rivalProblem, "")
	hadRival := in.lookout.sightings > 0
	in.lookout.sightings = 0
	if !in.lookout.deaf {
		in.lookout.next = now.Add(probeEvery)
	}
	if in.m.role == master && (hadRival || !in.lookout.deaf) {
		in.m.out.announce = true // to hosts that may have learnt another one
	}
}

func (in *instance) noteRival(now time.Time, t target, mac net.HardwareAddr) {
	l, m := &in.lookout, &in.m
	l.sightings++
	sighting := fmt.Sprintf("%v answers for %v", mac, t.ip)
	givesWay := l.sightings >= deafPatience || bytes.Compare(t.mac[:], mac) < 0
	if l.deaf && m.role == master && givesWay { // the rival cannot hear it, and may be able to hear others
		m.stop(sighting)
	}
	switch {
	case l.deaf && m.role == backup:
		m.holds = false
		m.seeHolder(now, sighting)
		l.sightings = 0
	case !l.deaf:
		in.report(rivalProblem, sighting+" too, and sends no valid advertisement; check that LuaVS is running there, and that IP protocol 112 is allowed")
	}
}
