package ipvs

import (
	"cmp"
	"errors"
	"fmt"
	"syscall"
	"time"
	"unsafe"

	"github.com/mdlayher/genetlink"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// A client has one socket of generic netlink, and waits no longer than answerTime for the kernel to send something.

// A transport carries datagrams to the kernel and back.
type transport interface {
	// family returns the current family number of IPVS. The kernel loads the module.
	family() (uint16, error)
	send(datagram []byte) error
	// receive returns the next datagram, which is valid until the next call. If
	// none is there, it waits up to answerTime for one, or returns nil.
	receive(wait bool) (datagram []byte, err error)
	close() error
}

// answerTime is how long to wait for a datagram. The kernel answers while the
// request is being sent, so only a lost answer takes that long.
const answerTime = 5 * time.Second

// bufferSize is the size of the largest datagram that the kernel sends in a dump.
const bufferSize = 32 << 10

// socketMemory is the size of the socket's buffers in bytes. The error messages
// of a whole batch fit into it: the kernel counts 768 bytes for each.
const socketMemory = 256 << 10

// A socket is the transport to the kernel of the network namespace in which it
// was opened.
type socket struct {
	conn  *netlink.Conn
	raw   syscall.RawConn
	queue *receiveQueue
}

func openSocket() (*socket, error) {
	conn, err := netlink.Dial(syscall.NETLINK_GENERIC, &netlink.Config{MessageBufferSize: bufferSize})
	if err != nil {
		return nil, err
	}
	raw, err := conn.SyscallConn()
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	if err := makeRoomForBatches(conn); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return &socket{conn: conn, raw: raw, queue: newReceiveQueue(bufferSize)}, nil
}

// makeRoomForBatches sets the options with which a batch and all its answers fit into the socket's buffers. Without
// CAP_NET_ADMIN, the system limits their size.
func makeRoomForBatches(conn *netlink.Conn) error {
	err := errors.Join(conn.SetReadBuffer(socketMemory), conn.SetWriteBuffer(socketMemory))
	if err != nil {
		return err
	}

	// Error messages that repeat the request would fill the receive buffer early. Linux before 4.3 cannot shorten
	// them, but exchange notices if messages are lost.
	err = conn.SetOption(netlink.CapAcknowledge, true)
	if errors.Is(err, syscall.ENOPROTOOPT) {
		return nil
	}
	return err
}

func (s *socket) close() error { return s.conn.Close() }

// drain discards late answers to earlier requests.
func (s *socket) drain() error {
	s.queue.clear()
	for {
		err := s.callNow(discardDatagram)
		if err == syscall.EAGAIN {
			return nil
		}
		if err != nil && err != syscall.ENOBUFS {
			return err
		}
	}
}

// discardDatagram reads one byte of a datagram, which makes the kernel drop the rest.
func discardDatagram(fd uintptr) error {
	var buffer [1]byte
	_, _, err := syscall.Recvfrom(int(fd), buffer[:], syscall.MSG_DONTWAIT)
	return err
}

func (s *socket) send(datagram []byte) error {
	to := &syscall.SockaddrNetlink{Family: syscall.AF_NETLINK}
	call := func(fd uintptr) error { return syscall.Sendto(int(fd), datagram, syscall.MSG_DONTWAIT, to) }
	err := s.callNow(call)
	if err == syscall.EAGAIN {
		return callWhenReady(s.conn.SetWriteDeadline, s.raw.Write, call)
	}
	return err
}

func (s *socket) receive(wait bool) ([]byte, error) {
	for {
		datagram, err := s.queue.take()
		if datagram != nil || err != nil {
			return datagram, err
		}
		err = s.callNow(s.queue.fill)
		switch {
		case err == syscall.EAGAIN && !wait:
			return nil, nil
		case err == syscall.EAGAIN:
			err = callWhenReady(s.conn.SetReadDeadline, s.raw.Read, s.queue.fill)
		}
		if err != nil {
			return nil, err
		}
	}
}

// callNow makes a system call that does not block. This nearly always succeeds,
// because the kernel answers while the request is being sent.
func (s *socket) callNow(call systemCall) error {
	var callErr error
	socketErr := s.raw.Control(func(fd uintptr) { callErr = call.run(fd) })
	return cmp.Or(socketErr, callErr)
}

// callWhenReady makes a system call as soon as it does not block, and waits up to answerTime for that. The first two
// arguments are the socket's methods for either reading or writing.
func callWhenReady(setDeadline func(time.Time) error, await func(func(fd uintptr) bool) error, call systemCall) error {
	if err := setDeadline(time.Now().Add(answerTime)); err != nil {
		return err
	}
	var callErr error
	socketErr := await(func(fd uintptr) bool {
		callErr = call.run(fd)
		return callErr != syscall.EAGAIN
	})
	return cmp.Or(socketErr, callErr)
}

// A systemCall reads or writes a socket. It returns EAGAIN instead of blocking.
type systemCall func(fd uintptr) error

// run makes the call, and repeats it while signals interrupt it.
func (call systemCall) run(fd uintptr) error {
	for {
		err := call(fd)
		if err != syscall.EINTR {
			return err
		}
	}
}

// family starts the time limit for the answer only after the request is sent. The
// kernel loads the module during the send, which can take long on a host that boots.
func (s *socket) family() (uint16, error) {
	if err := s.drain(); err != nil {
		return 0, err
	}
	conn := genetlink.NewConn(s.conn)
	if err := requestFamily(conn); err != nil {
		return 0, err
	}
	return receiveFamily(conn)
}

func requestFamily(conn *genetlink.Conn) error {
	attrs := netlink.NewAttributeEncoder()
	attrs.String(unix.CTRL_ATTR_FAMILY_NAME, familyName)
	data, err := attrs.Encode()
	if err != nil {
		return err
	}
	if err := conn.SetWriteDeadline(time.Now().Add(answerTime)); err != nil {
		return err
	}
	request := genetlink.Message{Header: genetlink.Header{Command: unix.CTRL_CMD_GETFAMILY, Version: 1}, Data: data}
	_, err = conn.Send(request, unix.GENL_ID_CTRL, netlink.Request)
	return err
}

func receiveFamily(conn *genetlink.Conn) (uint16, error) {
	if err := conn.SetReadDeadline(time.Now().Add(answerTime)); err != nil {
		return 0, err
	}
	answers, _, err := conn.Receive()
	if err != nil {
		return 0, err
	}
	for _, answer := range answers {
		attrs, err := netlink.NewAttributeDecoder(answer.Data)
		if err != nil {
			return 0, err
		}
		for attrs.Next() {
			if attrs.Type() == unix.CTRL_ATTR_FAMILY_ID {
				return attrs.Uint16(), attrs.Err()
			}
		}
	}
	return 0, errors.New("the kernel's response has no family number")
}

// queueSize is how many datagrams one system call reads at most. A short list
// arrives as two: the data and the end. Its service may come before it.
const queueSize = 3

// A receiveQueue holds the datagrams that one recvmmsg(2) has read.
type receiveQueue struct {
	buffers [queueSize][]byte
	senders [queueSize]syscall.RawSockaddrNetlink
	vectors [queueSize]syscall.Iovec
	headers [queueSize]multiHeader

	// count is the number of datagrams that were read, and next the first that take has not returned.
	count, next int
}

// A multiHeader is struct mmsghdr of recvmmsg(2).
type multiHeader struct {
	header syscall.Msghdr
	length uint32
}

// newReceiveQueue returns a queue for datagrams of up to size bytes.
func newReceiveQueue(size int) *receiveQueue {
	q := &receiveQueue{}
	for i := range queueSize {
		q.buffers[i] = make([]byte, size)
		q.vectors[i].Base = &q.buffers[i][0]
		q.vectors[i].SetLen(size)
		h := &q.headers[i].header
		h.Iov = &q.vectors[i]
		h.Iovlen = 1
		h.Name = (*byte)(unsafe.Pointer(&q.senders[i]))
	}
	return q
}

// fill reads the datagrams that have arrived, without waiting for more.
func (q *receiveQueue) fill(fd uintptr) error {
	q.clear()
	for i := range q.headers {
		q.headers[i].header.Namelen = syscall.SizeofSockaddrNetlink
	}
	n, _, errno := syscall.Syscall6(syscall.SYS_RECVMMSG, fd, uintptr(unsafe.Pointer(&q.headers[0])), queueSize,
		syscall.MSG_DONTWAIT, 0, 0)
	if errno != 0 {
		return errno
	}
	q.count = int(n)
	return nil
}

// take returns the next datagram from the kernel, or nil. It discards those of
// other processes, which may send to any netlink socket; the kernel's port is 0.
func (q *receiveQueue) take() ([]byte, error) {
	for q.next < q.count {
		i := q.next
		q.next++
		if q.senders[i].Pid != 0 {
			continue
		}
		if q.headers[i].header.Flags&syscall.MSG_TRUNC != 0 {
			return nil, fmt.Errorf("datagram of more than %d bytes", len(q.buffers[i]))
		}
		return q.buffers[i][:q.headers[i].length], nil
	}
	return nil, nil
}

// clear discards the datagrams that have not been taken.
func (q *receiveQueue) clear() {
	q.count = 0
	q.next = 0
}
