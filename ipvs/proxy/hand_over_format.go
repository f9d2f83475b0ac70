package proxy

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"time"

	"luavs/ipvs"
)

// This file is the format in which connections and flows go to another version of the program. Fields may be added, but
// never renamed. What the kernel knows about a socket is not repeated here.

const (
	// batchVersion changes only if an earlier release would misread a batch.
	batchVersion = 1

	// filesOfBatch is how many file descriptors a batch may have. Linux allows 253 in a message.
	filesOfBatch = 240

	// connectionsOfBatch leaves room for a pipe in each direction.
	connectionsOfBatch = filesOfBatch / (filesOfConnection + 2*filesOfPipe)

	// maxBatchSize is in bytes. It is enough if each side of each connection holds a full buffer.
	maxBatchSize = 32 << 20
)

// A batch travels as one byte with its version, which carries the file descriptors, and then as JSON.
type batch struct {
	Connections []passedConnection `json:"connections,omitempty"`
	Flows       []passedFlow       `json:"flows,omitempty"`
	IsLast      bool               `json:"last,omitempty"`
}

// A passedRoute says where a connection or a flow leads, by the addresses in the table.
type passedRoute struct {
	Service     ipvs.ServiceKey  `json:"service"`
	Destination netip.AddrPort   `json:"destination"`
	Refused     []netip.AddrPort `json:"refused,omitempty"`
}

type passedConnection struct {
	passedRoute
	Client        passedSide    `json:"client,omitzero"`
	Server        passedSide    `json:"server,omitzero"`
	Request       []byte        `json:"request,omitempty"`
	Settled       bool          `json:"settled,omitempty"`
	ProbesServer  bool          `json:"probes_server,omitempty"`
	HadUrgentData bool          `json:"had_urgent_data,omitempty"`
	Record        *passedRecord `json:"record,omitempty"`
}

// A passedSide has a socket, and then the two ends of a pipe unless Piped is 0.
type passedSide struct {
	fd, pipeRead, pipeWrite int

	Held       []byte    `json:"held,omitempty"`
	Piped      int       `json:"piped,omitempty"`
	Finished   bool      `json:"finished,omitempty"`
	Told       bool      `json:"told,omitempty"`
	Connecting bool      `json:"connecting,omitempty"`
	Condition  condition `json:"condition,omitempty"`
}

// A passedFlow has the socket that leads to its destination.
type passedFlow struct {
	fd int

	passedRoute
	Listener    netip.AddrPort `json:"listener"`
	Client      netip.AddrPort `json:"client"`
	Scope       uint32         `json:"scope,omitempty"`
	Local       netip.Addr     `json:"local,omitzero"`
	OnePacket   bool           `json:"one_packet,omitempty"`
	IdleSeconds uint32         `json:"idle_seconds,omitempty"`
	Record      *passedRecord  `json:"record,omitempty"`
}

type passedRecord struct {
	Client netip.AddrPort `json:"client"`
	Server netip.AddrPort `json:"server"`
	Source netip.AddrPort `json:"source"`
	Began  time.Time      `json:"began,omitzero"`
	In     uint64         `json:"in,omitempty"`
	Out    uint64         `json:"out,omitempty"`
}

// slots returns the places of the file descriptors, in the order in which those travel.
func (b batch) slots() (all []*int) {
	for i := range b.Connections {
		for _, s := range []*passedSide{&b.Connections[i].Client, &b.Connections[i].Server} {
			all = append(all, &s.fd)
			if s.Piped > 0 {
				all = append(all, &s.pipeRead, &s.pipeWrite)
			}
		}
	}
	for i := range b.Flows {
		all = append(all, &b.Flows[i].fd)
	}
	return all
}

func (b batch) files() (all []int) {
	for _, slot := range b.slots() {
		all = append(all, *slot)
	}
	return all
}

// decodeBatch reads what follows the byte with the version. It returns the zero batch with any error.
func decodeBatch(version byte, files []int, r io.Reader) (batch, error) {
	if version != batchVersion {
		return batch{}, fmt.Errorf("their format has version %d, and this program reads only version %d", version, batchVersion)
	}
	var b batch
	if err := json.NewDecoder(io.LimitReader(r, maxBatchSize)).Decode(&b); err != nil {
		return batch{}, err
	}
	if !b.isValid() {
		return batch{}, errors.New("a connection or a flow has an impossible state")
	}
	slots := b.slots()
	if len(slots) != len(files) {
		return batch{}, fmt.Errorf("%d of %d file descriptors have arrived; check the limit of open files", len(files), len(slots))
	}
	for i, slot := range slots {
		*slot = files[i]
	}
	return b, nil
}

func (b batch) isValid() bool {
	for _, c := range b.Connections {
		if c.Service.Protocol != ipvs.TCP || !c.Client.isValid() || !c.Server.isValid() {
			return false
		}
	}
	for _, f := range b.Flows {
		if f.Service.Protocol != ipvs.UDP || !f.Client.IsValid() {
			return false
		}
	}
	return true
}

func (s passedSide) isValid() bool {
	return s.Condition <= aborted && s.Piped >= 0 && s.Piped <= pipeSize
}
