package ipvs

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"syscall"
)

// A call is one datagram to the kernel and all of its answer, which is read to the end even after an error.

// call sends one command, and calls handle with the attributes of each answer. Errors name the command as op.
func (c *Client) call(op string, cmd uint8, flags uint16, attrs []byte, handle func([]byte) error) error {
	errno, err := c.withCurrentFamily(op, func() (syscall.Errno, error) {
		return c.callOnce(cmd, flags, attrs, handle)
	})
	if err != nil {
		return err
	}
	if errno != 0 {
		return requestError(op, errno)
	}
	return nil
}

// rejectData is the handler for a command that the kernel only acknowledges.
func rejectData([]byte) error { return syscall.EBADMSG }

// getValue makes a request that the kernel answers with exactly one value.
func getValue[T any](c *Client, op string, cmd uint8, attrs []byte, decode func([]byte) (T, error)) (T, error) {
	var value T
	answers := 0
	err := c.call(op, cmd, 0, attrs, func(body []byte) (err error) {
		answers++
		value, err = decode(body)
		return err
	})
	if err == nil && answers != 1 {
		err = noAnswerError(op, fmt.Errorf("%d answers instead of one", answers))
	}
	return value, err
}

// withCurrentFamily makes a request, and repeats it if the module was reloaded
// and IPVS has a new family number since.
func (c *Client) withCurrentFamily(op string, send func() (syscall.Errno, error)) (syscall.Errno, error) {
	errno, err := send()
	if errno == syscall.ENOENT {
		changed, resolveErr := c.resolveFamily()
		if resolveErr != nil {
			return 0, familyError(op, resolveErr)
		}
		if changed {
			errno, err = send()
		}
	}
	switch {
	case errors.Is(err, errInterrupted):
		return 0, fmt.Errorf("%s: %w", op, err)
	case err != nil:
		return 0, noAnswerError(op, err)
	}
	return errno, nil
}

// callOnce sends one command with the last known family number. It returns an errno if the kernel has rejected the
// command, and an error if there was no usable answer.
func (c *Client) callOnce(cmd uint8, flags uint16, attrs []byte, handle func([]byte) error) (syscall.Errno, error) {
	c.request.reset()
	c.request.addCommand(c.family, flags|flagAck, cmd, attrs)

	var errno syscall.Errno
	isDump := flags&flagDump != 0
	wasInterrupted := false
	err := c.exchange(func(m message) (err error) {
		if isDump && m.isInterrupted() {
			wasInterrupted = true
		}
		if m.isFinal() {
			errno, err = m.errno()
			return err
		}
		body, err := m.attributes(c.family)
		if err != nil {
			return err
		}
		return handle(body)
	})
	if err == nil && errno == 0 && wasInterrupted {
		return 0, errInterrupted
	}
	return errno, err
}

// callWithSentinel is callOnce for a command that the kernel may leave
// unanswered, as it does when a signal interrupts the command. The sentinel
// after it is always answered; answered reports whether the command was, too.
func (c *Client) callWithSentinel(cmd uint8, attrs []byte) (answered bool, errno syscall.Errno, err error) {
	c.request.reset()
	c.request.addCommand(c.family, flagAck, cmd, attrs)
	c.request.addSentinel()

	err = c.exchange(func(m message) (err error) {
		if !m.isFinal() {
			return fmt.Errorf("message of type %d in answer to a command", m.typ)
		}
		if m.seq == c.request.first {
			answered = true
			errno, err = m.errno()
		}
		return err
	})
	return answered, errno, err
}

// resolveFamily asks for the family number of IPVS and reports whether it changed.
func (c *Client) resolveFamily() (changed bool, err error) {
	family, err := c.transport.family()
	if err != nil {
		return false, err
	}
	changed = family != c.family
	c.family = family
	return changed, nil
}

func familyError(op string, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return unavailableError(op)
	}
	return noAnswerError(op, err)
}

// exchange sends the client's request, and calls handle with each message that answers it. It returns the first
// error, but reads the whole answer: the kernel rejects a new dump until the previous one has been read to its end.
func (c *Client) exchange(handle func(message) error) error {
	if err := c.transport.send(c.request.datagram); err != nil {
		return err
	}
	c.dataDatagrams = 0
	var failure error
	hasOverflowed := false
	for {
		datagram, err := c.transport.receive(!hasOverflowed)
		if err == syscall.ENOBUFS && !hasOverflowed {
			// The kernel has dropped some messages, perhaps the final one too. Those before them can still be read,
			// but it is pointless to wait for more.
			hasOverflowed = true
			failure = err
			continue
		}
		if err != nil || datagram == nil {
			return cmp.Or(failure, err)
		}
		isComplete, err := c.handleDatagram(datagram, handle)
		failure = cmp.Or(failure, err)
		if isComplete {
			return failure
		}
	}
}

// handleDatagram calls handle with the messages of one datagram, except for late answers to earlier requests. It
// reports whether the answer is now complete, and returns the first error.
func (c *Client) handleDatagram(datagram []byte, handle func(message) error) (isComplete bool, failure error) {
	hasData := false
	for len(datagram) > 0 {
		m, rest, err := nextMessage(datagram)
		if err != nil {
			return false, cmp.Or(failure, err)
		}
		datagram = rest
		if !c.request.contains(m.seq) {
			continue
		}
		if !hasData && !m.isFinal() {
			hasData = true
			c.dataDatagrams++
		}
		err = handle(m)
		failure = cmp.Or(failure, err)
		if m.seq == c.request.last && m.isFinal() {
			return true, failure
		}
	}
	return false, failure
}

// A request is the datagram that a client sends next. It numbers its messages, and never reuses the numbers of
// recent datagrams, so that late answers to those can be recognised.
type request struct {
	datagram []byte

	// first and last are the sequence numbers of the first and the last message.
	first, last uint32
}

// reset begins the next datagram.
func (r *request) reset() {
	r.datagram = r.datagram[:0]
	r.first = r.last + 1
}

func (r *request) addCommand(family, flags uint16, cmd uint8, attrs []byte) {
	r.last++
	start := len(r.datagram)
	r.datagram = openMessage(r.datagram, family, flags, r.last, cmd)
	r.datagram = append(r.datagram, attrs...)
	closeMessage(r.datagram, start)
}

func (r *request) addChange(family uint16, c Change) {
	r.last++
	r.datagram = appendChange(r.datagram, family, r.last, c)
}

func (r *request) addSentinel() {
	r.last++
	r.datagram = appendSentinel(r.datagram, r.last)
}

// indexOf returns the position in the datagram of the message with that sequence number.
func (r *request) indexOf(seq uint32) uint32 { return seq - r.first }

// contains reports whether a message of the datagram has that sequence number, even if the numbers wrap around.
func (r *request) contains(seq uint32) bool { return r.indexOf(seq) <= r.indexOf(r.last) }
