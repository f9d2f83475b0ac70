package vrrp

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// probeTimeout is how long a probe collects answers.
	probeTimeout = 100 * time.Millisecond

	maxAnswerSize = 128
)

// A probeKey is what the targets that share a socket have in common.
type probeKey struct {
	index int
	is6   bool
}

// probe probes all interfaces and address families concurrently.
func (*announcer) probe(all []target) probeAnswers {
	batches := map[probeKey][]target{}
	for _, t := range all {
		key := probeKey{index: t.index, is6: t.ip.Is6()}
		batches[key] = append(batches[key], t)
	}
	results := make(chan probeAnswers)
	for key, batch := range batches {
		go func() { results <- probeBatch(key, batch) }()
	}
	answers := probeAnswers{}
	for range len(batches) {
		maps.Copy(answers, <-results)
	}
	return answers
}

// probeBatch returns no answers if it cannot use a socket. Announcements then fail too, and that is reported.
func probeBatch(key probeKey, batch []target) probeAnswers {
	fd, err := neighbourSocket(batch[0].ip)
	if err != nil {
		return nil
	}
	defer unix.Close(fd)
	if !key.is6 {
		if err := unix.Bind(fd, arpBroadcast(key.index)); err != nil {
			return nil
		}
	}

	probed := map[netip.Addr]target{}
	for _, t := range batch {
		if err := sendProbe(fd, t); err == nil {
			probed[t.ip] = t
		}
	}
	return collectAnswers(fd, key.is6, probed)
}

// sendProbe asks which host has an address, without claiming it.
func sendProbe(fd int, t target) error {
	if t.ip.Is4() {
		return unix.Sendto(fd, arpRequest(t.mac[:], netip.IPv4Unspecified(), t.ip), 0, arpBroadcast(t.index))
	}
	return unix.Sendto(fd, neighbourSolicitation(t.mac[:], t.ip), 0, sockaddr6(solicitedNodeGroup(t.ip), t.index))
}

// collectAnswers reads for the whole timeout, because several hosts may answer for one address.
func collectAnswers(fd int, is6 bool, probed map[netip.Addr]target) probeAnswers {
	answers := probeAnswers{}
	buffer := make([]byte, maxAnswerSize)
	deadline := time.Now().Add(probeTimeout)
	for left := probeTimeout; left > 0; left = time.Until(deadline) {
		roundedUp := int(left.Milliseconds()) + 1
		awaitReadable(fd, roundedUp)
		size, err := unix.Read(fd, buffer)
		if err != nil {
			continue
		}
		ip, mac := parseAnswer(buffer[:size], is6)
		if t, ok := probed[ip]; ok {
			answers[t] = append(answers[t], slices.Clone(mac))
		}
	}
	return answers
}
