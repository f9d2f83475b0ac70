package vrrp

import (
	"bytes"
	"fmt"
	"net"
	"time"
)

const (
	// probeSoon is the delay of a probe after a takeover, and while a rival answers. Otherwise, probeEvery applies.
	probeSoon  = 2 * time.Second
	probeEvery = time.Minute

	// deafPatience is how often the deaf master with the higher MAC sees a rival before it steps down. If the rival is
	// deaf too, that one has stepped down by then.
	deafPatience = 3
)

// A rivalWatch finds other hosts that hold the VIPs. It uses ARP and neighbour discovery, which work where adverts are
// lost. A master reports such a rival. For an instance that [instance.isDeaf], the probes take the place of adverts.
type rivalWatch struct {
	nextProbe time.Time
	isDeaf    bool

	// rivalReplies counts the consecutive probes that a rival has answered.
	rivalReplies int
}

func (w rivalWatch) isActive() bool { return !w.nextProbe.IsZero() }

// watchForRivals requests a probe if one is due.
func (in *instance) watchForRivals(now time.Time) {
	watch := &in.rivalWatch
	isDeaf := in.isDeaf()
	needsProbes := in.machine.role == master || isDeaf
	if !in.isElecting || !needsProbes {
		*watch = rivalWatch{}
		in.setProblem(rivalProblem, "")
		return
	}

	interval := probeSoon
	if isDeaf {
		interval = in.Spec.Every
	}
	if isDeaf != watch.isDeaf {
		*watch = rivalWatch{nextProbe: now, isDeaf: isDeaf}
	} else if !watch.isActive() {
		watch.nextProbe = now.Add(interval)
	}
	if !now.Before(watch.nextProbe) {
		watch.nextProbe = now.Add(interval)
		in.loop.probes[in] = in.targets()
	}
}

// targets returns the VIPs that can be probed.
func (in *instance) targets() []target {
	var all []target
	for _, a := range in.Spec.Addresses {
		l := in.loop.links.get(a.Interface)
		if l.up && l.hasNeighbours() {
			all = append(all, target{index: l.index, mac: [macSize]byte(l.mac), ip: a.Prefix.Addr()})
		}
	}
	return all
}

// noteAnswers takes the result of a probe.
func (in *instance) noteAnswers(now time.Time, probed []target, answers probeAnswers) {
	t, holder := in.otherHolder(probed, answers)
	if holder != nil {
		in.vacancyWatch.heldAt = now
	}
	if in.holderSearch.isProbing && in.isLastResort() {
		in.noteSearchResult(now, t, holder)
	}
	if !in.rivalWatch.isActive() {
		return
	}
	in.wakeUp()
	if holder != nil {
		in.noteRival(now, t, holder)
	} else {
		in.noteNoRival(now)
	}
}

// otherHolder returns the first VIP for which another host has answered, and the MAC of that host or nil.
func (in *instance) otherHolder(probed []target, answers probeAnswers) (target, net.HardwareAddr) {
	for _, t := range probed {
		for _, mac := range answers[t] {
			if !in.loop.links.isOwn(mac) {
				return t, mac
			}
		}
	}
	return target{}, nil
}

func (in *instance) noteNoRival(now time.Time) {
	watch := &in.rivalWatch
	in.setProblem(rivalProblem, "")

	// Unless the director is deaf, probes are so rare that a rival may have come and gone between two of them.
	mayHaveHadRival := watch.rivalReplies > 0 || !watch.isDeaf
	if in.machine.role == master && mayHaveHadRival {
		in.machine.out.announce = true
	}
	watch.rivalReplies = 0
	if !watch.isDeaf {
		watch.nextProbe = now.Add(probeEvery)
	}
}

func (in *instance) noteRival(now time.Time, t target, rival net.HardwareAddr) {
	watch := &in.rivalWatch
	watch.rivalReplies++
	evidence := fmt.Sprintf("%v answers for %v", rival, t.ip)
	if !watch.isDeaf {
		const remedy = "check that LuaVS is running there with the same id, and that IP protocol 112 is allowed"
		in.setProblem(rivalProblem, evidence+" too, and sends no valid advertisement; "+remedy)
		return
	}

	// A deaf master has to give way in the end, because a rival that is not deaf never will.
	m := &in.machine
	hasLowerMAC := bytes.Compare(t.mac[:], rival) < 0
	givesWay := hasLowerMAC || watch.rivalReplies >= deafPatience
	if m.role == master && givesWay {
		m.stop(evidence)
	}
	if m.role == backup {
		m.seeHolder(now, evidence)
		watch.rivalReplies = 0
	}
}
