package reload

import (
	"context"
	"fmt"
)

// NoteNotifierTest tells the active notifier with an ID that a test has been delivered, which ends its problem.
func (s *Set) NoteNotifierTest(ctx context.Context, id string) error {
	return s.do(ctx, func(context.Context) error {
		err := fmt.Errorf("no active policy has the notifier %q", id)
		for _, p := range s.active {
			for _, n := range p.Notifiers() {
				if n.ID() == id {
					n.NoteTest()
					err = nil
				}
			}
		}
		return err
	})
}
