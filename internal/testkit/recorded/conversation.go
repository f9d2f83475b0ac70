package recorded

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// An action is the first word of a line in the recording of a server.
type action string

const (
	connects action = "connect" // The client begins a conversation, over the network in the data.
	asks     action = ">"       // The client sends the data.
	answers  action = "<"       // The server sends the data.
	offers   action = "hello"   // The client begins a TLS handshake.
	secures  action = "tls"     // The server completes the handshake. What follows is recorded decrypted.
	closes   action = "close"   // The server ends the connection.
)

// A step is one line of a recording.
type step struct {
	action action
	data   string
}

func (s step) isByClient() bool {
	return s.action == connects || s.action == asks || s.action == offers
}

func (s step) String() string {
	if s.data == "" {
		return string(s.action)
	}
	return fmt.Sprintf("%s %+q", s.action, s.data)
}

// A conversation is what happens on one TCP connection, or one datagram with its answers.
type conversation []step

// requests returns the client's part, which identifies the conversation.
func (c conversation) requests() string {
	byServer := func(s step) bool { return !s.isByClient() }
	return fmt.Sprint(slices.DeleteFunc(slices.Clone(c), byServer))
}

// format returns the lines of a recording, with an empty one between conversations.
func format(conversations []conversation) (lines []string) {
	for i, c := range conversations {
		if i > 0 {
			lines = append(lines, "")
		}
		for _, s := range c {
			lines = append(lines, s.String())
		}
	}
	return lines
}

// A script has the steps with which a server responds, by the requests of the conversation so far. It does not depend
// on the order of conversations, so subtests can run alone, and a check that times out early disturbs no other.
type script map[string][]step

// parse reads the lines of a recording. Where conversations begin alike, the last one provides the response.
func parse(lines []string) (script, error) {
	responses := script{}
	var current conversation
	for i, line := range lines {
		if line == "" {
			current = nil
			continue
		}
		word, quoted, hasData := strings.Cut(line, " ")
		next := step{action: action(word)}
		if hasData {
			var err error
			next.data, err = strconv.Unquote(quoted)
			if err != nil {
				return nil, fmt.Errorf("line %d: %w", i+1, err)
			}
		}
		current = append(current, next)
		key := current.requests()
		if next.isByClient() {
			responses[key] = nil
		} else {
			responses[key] = append(responses[key], next)
		}
	}
	return responses, nil
}
