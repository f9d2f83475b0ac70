package request

import (
	"strings"
	"testing"

	"luavs/engine/model"
)

func TestWhichOptionsOfMarksACommandMayHave(t *testing.T) {
	longest := strings.Repeat("x", model.MaxOwnerName)
	tests := map[string]struct {
		command Command
		want    bool
	}{
		"a drain with options":  {Command{Do: DoDrain, Owner: longest, Keep: "50%", For: "1h", Grace: "0s"}, true},
		"a repeated resume":     {Command{Do: DoResume, Repeat: true, Servers: []string{"a"}}, true},
		"a repeated drain":      {Command{Do: DoDrain, Repeat: true}, false},
		"a reset with an owner": {Command{Do: DoWeight, Reset: true, Owner: "ci"}, false},
		"a reset with servers":  {Command{Do: DoWeight, Reset: true, Servers: []string{"a"}}, false},
		"a resume with keep":    {Command{Do: DoResume, Keep: "1"}, false},
		"a resume with for":     {Command{Do: DoResume, For: "1h"}, false},
		"a resume with grace":   {Command{Do: DoResume, Grace: "1m"}, false},
		"an invalid grace":      {Command{Do: DoDrain, Grace: "soon"}, false},
		"an invalid keep":       {Command{Do: DoDrain, Keep: "some"}, false},
		"for no time":           {Command{Do: DoDrain, For: "0s"}, false},
		"no servers":            {Command{Do: DoDrain, Servers: []string{}}, false},
		"an empty name":         {Command{Do: DoDrain, Servers: []string{"a", ""}}, false},
		"a long owner":          {Command{Do: DoDrain, Owner: longest + "x"}, false},
		"an owner on two lines": {Command{Do: DoDrain, Owner: "a\nb"}, false},
	}
	for name, tt := range tests {
		err := tt.command.Validate()
		if isValid := err == nil; isValid != tt.want {
			t.Errorf("%s: got %v, want valid = %v", name, err, tt.want)
		}
	}
}

func TestOnlyMalformedCommandsAreRejected(t *testing.T) {
	tests := []struct {
		command Command
		want    string
	}{
		{Command{Do: "resume"}, ""},
		{Command{Do: "resume", Why: "done"}, ""},
		{Command{Do: "force"}, `for: want a duration of up to 24h, such as "1h"`},
		{Command{Do: "force", For: "25h"}, `for: want a duration of up to 24h, such as "1h"`},
		{Command{Do: "force", For: "1h", Owner: "deploy"}, "only drain, maintenance and resume take an owner"},
		{Command{Do: "resume", Deadline: "1s"}, "only drain, maintenance and close take a deadline"},
		{Command{Do: "weight"}, "want a weight from 0 to 2147483647"},
		{Command{Do: "drain", Deadline: "5"}, `deadline "5": want a duration such as "90s" or "5m"`},
		{Command{Do: "drain", Deadline: "-5s"}, `deadline "-5s": want a duration such as "90s" or "5m"`},
		{Command{Do: "close", Service: "web", For: "1h", Deadline: "0s", Keep: "0"}, ""},
		{Command{Do: "close"}, `want the name, the address or the VIP of a virtual server in "service", and no "server"`},
		{Command{Do: "close", Service: "web", Server: "web1"}, `want the name, the address or the VIP of a virtual server in "service", and no "server"`},
		{Command{Do: "close", Service: "web", Servers: []string{"web1"}}, "only drain, maintenance, force and resume take servers or tags"},
		{Command{Do: "close", Service: "web", Owner: "deploy"}, "only drain, maintenance and resume take an owner"},
		{Command{Do: "reopen", Service: "web", Keep: "0"}, `only drain, maintenance and close take "keep"`},
		{Command{Do: "stop"}, `"stop": want drain, maintenance, resume, weight, force, add, remove, close or reopen`},
		{Command{}, `"": want drain, maintenance, resume, weight, force, add, remove, close or reopen`},
	}
	for _, tt := range tests {
		var got string
		if err := tt.command.Validate(); err != nil {
			got = err.Error()
		}
		if got != tt.want {
			t.Errorf("%+v: got the error %q, want %q", tt.command, got, tt.want)
		}
	}
}
