//go:build kernel

package ipvs

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"syscall"
	"testing"
	"time"
)

// OverflowAnswers sends a batch of which all changes fail, with a receive buffer for only a few
// answers. The kernel drops the others and reports that once. Then changes with an answer are
// rejected, those without are ErrNoAnswer, and the table is the same as without the loss.
func OverflowAnswers(t *testing.T, c *Client) {
	const smallestBuffer = 2304
	must(t, c.transport.(*socket).conn.SetReadBuffer(smallestBuffer))
	existing := append([]Change{{Op: AddService, Service: testService}}, additions(maxBatch-1)...)
	must(t, c.Apply(existing)...)
	secondBatch := additions(maxBatch + 50)[maxBatch:]

	errs := c.Apply(slices.Concat(existing, secondBatch))

	expectError(t, "some change", errors.Join(errs...), ErrNoAnswer)
	for i, err := range errs[:maxBatch] {
		want := syscall.EEXIST
		if errors.Is(err, ErrNoAnswer) {
			want = syscall.ENOBUFS
		}
		expectError(t, fmt.Sprint("change ", i), err, want)
	}
	expect(t, "results of the second batch", errs[maxBatch:], make([]error, len(secondBatch)))
	list, err := c.Destinations(testService.ServiceKey)
	must(t, err)
	expect(t, "destinations", len(list), maxBatch-1+len(secondBatch))
	expectError(t, "the next request", c.Zero(otherKey), ErrNoService)
}

// FillAnswers sends a full batch of which all changes fail. With the client's own buffer, no
// answer is lost.
func FillAnswers(t *testing.T, c *Client) {
	const count = 4 * maxBatch

	errs := c.Apply(additions(count))

	expectResults(t, errs, slices.Repeat([]error{ErrNoService}, count)...)
}

// SendSilentlyChanged sends values that Validate and the encoders rule out, and shows why: the
// kernel accepts them, but silently changes them.
func SendSilentlyChanged(t *testing.T, c *Client) {
	gre := Service{ServiceKey: AddrKey(syscall.IPPROTO_GRE, testService.Addr), Scheduler: "rr"}
	for name, test := range map[string]struct {
		attrs []byte
		want  string
	}{
		"firewall mark 0 becomes an address": {serviceWithMarkZero(), "-A -t 0.0.0.0:0 -s rr\n"},
		"any protocol is accepted":           {appendService(nil, gre), "-A -t 10.0.0.1:80 -s rr\n"},
	} {
		must(t, c.call(name, cmdNewService, 0, test.attrs, rejectData))

		table, err := c.Table()
		must(t, err)
		expect(t, name, table.String(), test.want)
		must(t, c.Flush())
	}
	sendLongPersistence(t, c)
	sendWithoutFamily(t, c)
}

// sendLongPersistence overflows the kernel's 32 bits of ticks. What remains depends on CONFIG_HZ.
func sendLongPersistence(t *testing.T, c *Client) {
	overflowing := Service{ServiceKey: MarkKey(7, INET), Scheduler: "rr", Persistence: math.MaxUint32 * time.Second}
	must(t, c.call("add", cmdNewService, 0, appendService(nil, overflowing), rejectData))

	got, err := c.Service(overflowing.ServiceKey)
	must(t, err)
	wrapsAt := func(hz uint32) bool { return got.Persistence == time.Duration(math.MaxUint32*hz/hz)*time.Second }
	if !slices.ContainsFunc([]uint32{100, 250, 300, 1000}, wrapsAt) {
		t.Errorf("got a persistence of %v, want one that has wrapped", got.Persistence)
	}
	must(t, c.Flush())
}

func serviceWithMarkZero() []byte {
	b := appendUint16(nil, svcAF, uint16(INET))
	b = appendUint32(b, svcFWMark, 0)
	b = appendName(b, svcSchedName, "rr")
	b = appendAttr(b, svcFlags, make([]byte, flagsAndMaskSize)...)
	b = appendUint32(b, svcTimeout, 0)
	b = appendNetmask(b, netip.Addr{}, INET)
	return nest(attrService, b)
}

// sendWithoutFamily adds an IPv6 destination without its family to an IPv4 service.
func sendWithoutFamily(t *testing.T, c *Client) {
	must(t, c.Apply([]Change{{Op: AddService, Service: testService}})...)
	b := appendAddr(nil, destAddr, netip.MustParseAddr("2001:db8::9"))
	b = appendPort(b, destPort, 80)
	for _, typ := range []uint16{destForward, destWeight, destUThresh, destLThresh} {
		b = appendUint32(b, typ, 0)
	}
	attrs := slices.Concat(appendKeyNest(nil, testService.ServiceKey), nest(attrDest, b))

	must(t, c.call("add", cmdNewDest, 0, attrs, rejectData))

	list, err := c.Destinations(testService.ServiceKey)
	must(t, err)
	truncated := Destination{Addr: addr("32.1.13.184:80")}
	expect(t, "destinations", list, []DestinationEntry{{Destination: truncated}})
}

// StopDaemonsBeforeTheyRun counts how often the kernel does not answer if a daemon is stopped
// before it ran.
func StopDaemonsBeforeTheyRun(t *testing.T, c *Client) {
	d := Daemon{Role: Master, Interface: "lo"}
	silent := 0
	for range 20 {
		must(t, c.StartDaemon(d))
		answered, errno, err := c.callWithSentinel(cmdDelDaemon, appendRole(nil, Master))
		must(t, err)
		expect(t, "result", errno, 0)
		if !answered {
			silent++
		}
		list, err := c.Daemons()
		must(t, err)
		expect(t, "running daemons", len(list), 0)
	}
	t.Logf("the kernel was silent %d times of 20", silent)
}
