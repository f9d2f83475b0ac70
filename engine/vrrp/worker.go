package vrrp

import (
	"encoding/gob"
	"io"
	"sync"

	"luavs/engine/journal"
)

// orders are all that a worker is to do. They replace the last ones.
type orders struct {
	All   []order // by name
	Leave bool    // hand all addresses over, and end

	Withdraw bool // with Leave: see [Options.WithdrawAtEnd]
}

type order struct {
	Spec    Spec
	Yield   Yield
	Fitness fitness
	Claimed bool // as the last report of an earlier worker said
}

// A report is the state of all instances after some events.
type report struct {
	All    []standing
	Events []event
}

type standing struct {
	Status  Status
	Claimed bool // the director has been master, and no other master is known to have learnt that
	Others  attendance
}

type event struct {
	Name   string
	Kind   journal.Kind
	Reason string

	IsReturn bool // see [Change]
}

// Work is the main function of [Options.Worker]. If its input ends without the order to leave, the daemon has
// died: then it returns an error at once, and the process must exit with the addresses as they are.
func Work(in io.Reader, out io.Writer) error { return work(in, out, newLinux()) }

// work keeps the loop from waiting for the daemon.
func work(in io.Reader, out io.Writer, net network) error {
	input, failed, reports := make(chan orders), make(chan error, 1), make(chan report)
	go func() { failed <- readOrders(gob.NewDecoder(in), input) }()
	var reporting sync.WaitGroup
	reporting.Go(func() {
		encoder := gob.NewEncoder(out)
		for r := range reports {
			encoder.Encode(r) // if the daemon is gone, so is the input
		}
	})
	if err := newLoop(net).run(input, failed, reports); err != nil {
		return err
	}
	close(reports)
	reporting.Wait()
	return nil
}

func readOrders(from *gob.Decoder, to chan<- orders) error {
	for {
		var o orders
		if err := from.Decode(&o); err != nil {
			return err
		}
		to <- o
		if o.Leave {
			return nil
		}
	}
}
