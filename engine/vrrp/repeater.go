package vrrp

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// No thread of a Go process is safe from the others: they share the scheduler and the garbage collector,
// and policies that compute can hold it up for some tenths of a second. That is harmless with an advert each
// second. With faster ones, a second process repeats the last advert while the next one is late.

// cover returns for how long an advert is repeated. A daemon that hangs loses the addresses after about
// three seconds, whatever the interval.
func (s Spec) cover() time.Duration {
	if s.ID == 0 {
		return 0
	}
	return 3 * max(0, time.Second-s.Every)
}

// A repetition replaces the last one of its router. It comes with the socket.
type repetition struct {
	Router       router
	Every, Cover time.Duration
	Bodies       map[netip.Addr][]byte // by receiver; none: it is not master any more
}

type router struct {
	Index int
	Self  netip.Addr
	ID    uint8
}

// A repeater is the daemon's end of the connection to that process.
type repeater struct {
	mu sync.RWMutex
	to *os.File // nil: it does not run
}

// tell passes a repetition on, unless that would wait.
func (r *repeater) tell(c conn, what repetition) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if s, real := c.(*socket); real && r.to != nil {
		text, _ := json.Marshal(what)
		unix.Sendmsg(int(r.to.Fd()), text, unix.UnixRights(s.fd), nil, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL)
	}
}

func (r *repeater) connect(to *os.File) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.to.Close()
	r.to = to
}

// run runs the process until it ends, or ctx does.
func (r *repeater) run(ctx context.Context, command []string) error {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	r.connect(os.NewFile(uintptr(ends[0]), "repeater"))
	defer r.connect(nil)
	input := os.NewFile(uintptr(ends[1]), "daemon")
	defer input.Close()
	cmd := exec.CommandContext(ctx, "/proc/self/exe")
	cmd.Args, cmd.Stdin = command, input
	return cmd.Run()
}

// keepRepeating runs the repeater from when a spec needs it until ctx ends.
func (s *Set) keepRepeating(ctx context.Context) {
	var failed error
	repeat(ctx, time.Second, func() {
		if s.Simulated || !slices.ContainsFunc(s.all(), func(in *instance) bool { return in.read().spec.cover() > 0 }) {
			return
		}
		if err := s.repeater.run(ctx, s.Repeater); ctx.Err() == nil && fmt.Sprint(err) != fmt.Sprint(failed) {
			failed = err
			s.Log.Warn("the process that repeats adverts has ended; starting it again", "err", err)
		}
	})
}

// Repeat is the main function of [Options.Repeater]. It returns when the daemon has ended.
func Repeat() {
	stop := map[router]context.CancelFunc{}
	text, control := make([]byte, 256<<10), make([]byte, unix.CmsgSpace(4))
	for {
		var r repetition
		n, controlSize, _, _, err := unix.Recvmsg(unix.Stdin, text, control, 0)
		if err == unix.EINTR {
			continue
		}
		messages, _ := unix.ParseSocketControlMessage(control[:controlSize])
		if err != nil || len(messages) != 1 || json.Unmarshal(text[:n], &r) != nil {
			return
		}
		fds, _ := unix.ParseUnixRights(&messages[0])
		for _, fd := range fds {
			if last := stop[r.Router]; last != nil {
				last()
			}
			ctx, cancel := context.WithTimeout(context.Background(), r.Cover)
			stop[r.Router] = cancel
			go r.run(ctx, &socket{endpoint: endpoint{index: r.Router.Index}, fd: fd})
		}
	}
}

func (r repetition) run(ctx context.Context, s *socket) {
	defer unix.Close(s.fd)
	select {
	case <-ctx.Done():
	case <-time.After(r.Every * 3 / 2):
		repeat(ctx, r.Every, func() {
			for to, body := range r.Bodies {
				s.send(packet{from: r.Router.Self, to: to, body: body}) // the daemon reports the same errors
			}
		})
	}
}
