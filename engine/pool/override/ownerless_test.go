package override

import (
	"testing"
	"time"

	"luavs/engine/ha/cluster"
)

const ownerlessDrain = `{"do":"drain","by":"root on old"}`

func TestAStoredMarkWithoutAnOwnerIsAdopted(t *testing.T) {
	for text, want := range map[string]string{
		ownerlessDrain: "drain by operator",
		`{"do":"maintenance","by":"the policy on old"}`: "maintenance by policy",
	} {
		withPair(t, func(a, b *director) {
			a.writeRaw("mark", text)

			expectCommands(want, a, b, a.join(bothServers))
		})
	}
}

func TestAnAdoptedDrainDoesNotReturnAfterAResume(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.writeRaw("mark", ownerlessDrain)
		expectCommands("drain by operator", a, b)

		b.service.End(Key{web1, AdminStates, operator}, Author{})
		expectCommands("", a, b)

		time.Sleep(endTTL)
		delete(a.records, cluster.Key{Topic: web.String(), Name: web1.String() + "/mark/operator"})
		a.restart()
		expectCommands("", a, b)
	})
}

func TestAStoredMarkWithoutAnOwnerWaitsForItsServer(t *testing.T) {
	withPair(t, func(a, _ *director) {
		a.declare(onlyWeb2)
		a.writeRaw("mark", ownerlessDrain)
		expectCommands("", a)

		a.declare(bothServers)
		expectCommands("drain by operator", a)
	})
}

func TestTheRecordOfAnOwnerPrevailsOverOneWithout(t *testing.T) {
	for text, want := range map[string]string{
		`{"do":"maintenance","by":"root on new"}`: "maintenance by operator",
		`{"do":"","by":"root on new"}`:            "",
	} {
		withPair(t, func(a, b *director) {
			a.writeRaw("mark", ownerlessDrain)
			a.writeRaw("mark/operator", text)

			expectCommands(want, a, b)
		})
	}
}

func TestASummaryIsNoCommand(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.writeRaw("mark", `{"do":"drain","by":"root on old","summary":true}`)
		expectCommands("", a, b)

		a.drain(operator)
		a.writeRaw("mark", `{"do":"","by":"root on old","summary":true}`)
		expectCommands("drain by operator", a, b)
	})
}
