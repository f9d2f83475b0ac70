package proxy

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// A batch takes three messages: the old process sends it, the successor confirms it, and the old process releases it.
// The successor touches no socket before the release. So whenever a message fails, the old process can go on with the
// batch, and no byte is forwarded twice.
const (
	confirmation byte = 'c'
	release      byte = 'r'
)

// sizeOfFD is the size of a file descriptor in a control message, in bytes.
const sizeOfFD = 4

// A Channel leads from [Proxy.Pass] in one process to [Proxy.Receive] in another.
type Channel struct {
	Conn *net.UnixConn

	// Timeout applies to each message.
	Timeout time.Duration
}

// give returns nil if the batch now belongs to the other process. The caller must then close its own descriptors.
func (c Channel) give(b batch) error {
	if err := c.sendBatch(b); err != nil {
		return err
	}
	if err := c.expect(confirmation); err != nil {
		return err
	}
	return c.send(release)
}

// take returns the next batch once it belongs to this process.
func (c Channel) take() (batch, error) {
	b, err := c.receiveBatch()
	if err != nil {
		return batch{}, err
	}
	err = c.send(confirmation)
	if err == nil {
		err = c.expect(release)
	}
	if err != nil {
		closeAll(b.files())
		return batch{}, err
	}
	return b, nil
}

func (c Channel) sendBatch(b batch) error {
	body, err := json.Marshal(b)
	if err != nil {
		return err
	}
	c.beginMessage()
	if _, _, err := c.Conn.WriteMsgUnix([]byte{batchVersion}, unix.UnixRights(b.files()...), nil); err != nil {
		return err
	}
	_, err = c.Conn.Write(body)
	return err
}

func (c Channel) receiveBatch() (batch, error) {
	c.beginMessage()
	version, control := make([]byte, 1), make([]byte, unix.CmsgSpace(filesOfBatch*sizeOfFD))
	_, controlSize, _, _, err := c.Conn.ReadMsgUnix(version, control)
	if err != nil {
		return batch{}, err
	}
	// The kernel writes the control message, so it is well-formed. decodeBatch notices missing descriptors.
	var files []int
	messages, _ := unix.ParseSocketControlMessage(control[:controlSize])
	if len(messages) > 0 {
		files, _ = unix.ParseUnixRights(&messages[0])
	}
	b, err := decodeBatch(version[0], files, c.Conn)
	if err != nil {
		closeAll(files)
	}
	return b, err
}

func (c Channel) send(message byte) error {
	c.beginMessage()
	_, err := c.Conn.Write([]byte{message})
	return err
}

func (c Channel) expect(message byte) error {
	c.beginMessage()
	got := make([]byte, 1)
	if _, err := io.ReadFull(c.Conn, got); err != nil {
		return err
	}
	if got[0] != message {
		return fmt.Errorf("the other process sent %q instead of %q", got[0], message)
	}
	return nil
}

func (c Channel) beginMessage() { c.Conn.SetDeadline(time.Now().Add(c.Timeout)) }

func closeAll(files []int) {
	for _, fd := range files {
		unix.Close(fd)
	}
}
