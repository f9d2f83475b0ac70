package override

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
)

func TestHowLongAMessageIsKept(t *testing.T) {
	const day = 24 * time.Hour
	ofOperator := &Record{Override: model.Override{Do: DoDrain, Owner: deploy}}
	ofPolicy := &Record{Override: model.Override{Do: DoDrain, Owner: model.OwnerPolicy}}

	expect(t, "a command", messageOf(ofOperator).ttl(), 0)
	expect(t, "an end", endBy(Author{}).ttl(), day)
	expect(t, "the invalidation of a policy's command", invalidationOf(ofPolicy).ttl(), day)
	expect(t, "the invalidation of an operator's command", invalidationOf(ofOperator).ttl(), 30*day)
}

func TestAMessageSaysThatADeadlineHasJustPassed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &Record{Since: time.Now(), Override: model.Override{Deadline: time.Minute}}

		time.Sleep(time.Minute)

		expect(t, "deadline", messageOf(r).Deadline, -time.Nanosecond)
	})
}

func TestWhichAddedServersAreValid(t *testing.T) {
	for text, want := range map[string]state{
		`{"do":"add","weight":-1}`:           unknown,
		`{"do":"add","weight":0}`:            live,
		`{"do":"add","weight":2147483647}`:   live,
		`{"do":"add","weight":2147483648}`:   unknown,
		`{"do":"add","state":"drain"}`:       live,
		`{"do":"add","state":"maintenance"}`: live,
		`{"do":"add","state":"asleep"}`:      unknown,
	} {
		got := parseEntry(Key{Server: web9, Setting: Membership}, cluster.Record{Value: []byte(text)})

		expect(t, text, got.state, want)
	}
}
