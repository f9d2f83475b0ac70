package vrrp

import (
	"fmt"
	"testing"
	"time"
)

func TestALastWordIsNoSplitBrain(t *testing.T) {
	for priority, reason := range map[uint8]string{
		unfitPriority: "10.0.0.3 has returned as a backup",
		usualPriority: "10.0.0.3 was also master, and has stepped down",
	} {
		var m machine
		now := time.Now()

		m.noteRival(now, advert{from: host(3), priority: priority, every: time.Second})
		m.endRivalry(now.Add(2 * time.Second))

		expect(t, "reason", m.reason, reason)
		expect(t, "actions after "+reason, m.out, actions{repeatMaster: true, sawReturn: priority == unfitPriority})
	}
}

func TestALastWordIsRepeatedUntilTheMasterAnswersPromptly(t *testing.T) {
	const prompt = 500 * time.Millisecond
	for delay, want := range map[time.Duration]int{prompt: confirmations, prompt + 1: maxLastWords} {
		x := newBackup(t, 0)
		x.mastership.open = true

		for range 2 * maxLastWords {
			x.now = x.now.Add(delay)
			x.receive(x.now, advert{from: host(lowerHost), priority: usualPriority, every: time.Second})
		}

		expect(t, fmt.Sprint("last words with answers after ", delay), x.mastership.lastWords, want)
	}
}

func TestABackupDoesNotTakeALastWordForANewMaster(t *testing.T) {
	for silence, want := range map[time.Duration]byte{2*time.Second - 1: lowerHost, 2 * time.Second: higherHost} {
		x := newBackup(t, 0)
		x.hear(lowerHost, usualPriority, time.Second)

		x.receive(x.now.Add(silence), advert{from: host(higherHost), priority: unfitPriority, every: time.Second})

		expect(t, fmt.Sprint("master after a silence of ", silence), x.current, host(want))
	}
}

func TestOnlyAPromptLastWordOfThePredecessorIsExpected(t *testing.T) {
	const limit = 250 * time.Millisecond
	for delay, want := range map[time.Duration]bool{limit - 1: false, limit: true} {
		x := newBackup(t, 0)
		x.hear(lowerHost, unfitPriority, time.Second)
		x.becomeMaster()

		x.receive(x.now.Add(delay), advert{from: host(lowerHost), priority: unfitPriority, every: time.Second})
		x.pass(2 * time.Second)

		expect(t, fmt.Sprint("repeats its event after ", delay), x.out.repeatMaster, want)
	}
}

func TestALastWordNeverDeposesAnIneligibleMaster(t *testing.T) {
	for from, want := range map[byte]bool{lowerHost: false, higherHost: true} {
		x := newBackup(t, 0)
		x.mastership.open = true

		got := x.confirmMastership(x.now, advert{from: host(from), priority: unfitPriority, every: time.Second})

		expect(t, fmt.Sprint("owes a last word to ", host(from)), got, want)
	}
}
