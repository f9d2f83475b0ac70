package httpcheck

import (
	"fmt"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
)

// framedBodies returns a response with the body in each framing.
func framedBodies(body string) []string {
	return []string{
		fmt.Sprintf("%sContent-Length: %d\r\n\r\n%s", checktest.StatusOK, len(body), body),
		fmt.Sprintf("%sTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n0\r\n\r\n", checktest.StatusOK, len(body), body),
		checktest.StatusOK + "\r\n" + body,
	}
}

var wantsReady = HTTP{JSON: []JSONWant{{Path: "ready", Equal: true}}}

func TestThePollerJudgesJSONLikeTheGeneralClient(t *testing.T) {
	plain, general := newHTTP(t, wantsReady), newHTTP(t, wantsReady)
	general.template = nil
	for _, padding := range []int{0, longJSON, check.DefaultLimit} {
		for _, text := range []string{`{"ready":true}`, `{"ready":false}`, `{"ready":`} {
			for _, response := range framedBodies(strings.Repeat(" ", padding) + text) {
				addr := checktest.Serve(t, checktest.Answers(response, checktest.Closes))
				want := checktest.Ask(t, general, addr, checktest.Long)
				name := fmt.Sprintf("%s after %d spaces in %.40q", text, padding, response)

				expect(t, name+" in a poller", checktest.Ask(t, plain, addr, checktest.Long), want)
				expect(t, name+" alone", plain.Check(t.Context(), check.Target{Addr: addr}), want)
				expect(t, name+" blocking", checktest.Judge(t, plain, strings.NewReader(response)).Outcome, want.Outcome)
			}
		}
	}
}

func TestOnlyLongJSONIsDecodedOutsideThePoller(t *testing.T) {
	for padding, want := range map[int]bool{0: false, longJSON: true} {
		s := newHTTP(t, wantsReady).NewSession().(*session)

		_, err := s.Receive([]byte(framedBodies(strings.Repeat(" ", padding) + "{}")[0]))

		expect(t, "has passed so far", err == nil, want)
		expect(t, "is deferred", s.Deferred() != nil, want)
	}
}
