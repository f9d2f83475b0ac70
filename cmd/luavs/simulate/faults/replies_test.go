package faults

import (
	"testing"
	"time"
)

func post(at time.Duration, peer, body string) Request {
	return Request{At: at, Name: "http.post", Peer: peer, Fields: quote(peer + "/" + body)}
}

func TestACallMustBeUndoneEvenIfItsReplyIsLost(t *testing.T) {
	const afterwards = reactionTime + time.Minute
	on, off := post(time.Minute, "power", "on"), post(afterwards, "power", "off")
	retry, report := post(afterwards, "power", "on"), post(afterwards, "chat", "report")
	question := Request{At: afterwards, Name: "http.get", Peer: "power"}
	tests := []struct {
		name                    string
		withReply, withoutReply []Request
		want                    string
	}{
		{"it is forgotten", []Request{on, off}, []Request{on}, "assert(undone"},
		{"it is only repeated", []Request{on, off}, []Request{on, retry}, "assert(undone"},
		{"an unrelated call follows", []Request{on, off, report}, []Request{on, report}, "assert(undone"},
		{"it is undone", []Request{on, off}, []Request{on, off}, ""},
		{"the policy asks", []Request{on, off}, []Request{on, question}, ""},
		{"it takes another route", []Request{on, off}, []Request{on, post(afterwards, "spare", "off")}, ""},
		{"it never needs undoing", []Request{on, retry, question}, []Request{on}, ""},
		{"it precedes the failure", []Request{post(0, "power", "on"), off}, nil, ""},
	}
	for _, test := range tests {
		s := searchIn(func(source script) Outcome {
			out := played(source)
			out.Requests = test.withReply
			if source.has(`"hangs"`) {
				out.Requests = test.withoutReply
			}
			return out
		}, Outcome{})

		s.findLostReplies(s.calm().with(step{}), Outcome{Requests: test.withReply})

		wantAssertion(t, test.name, s, test.want)
	}
}
