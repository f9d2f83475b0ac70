package cli

import (
	"cmp"
	"io"
	"time"

	"luavs/cmd/luavs/await"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/model"
	"luavs/engine/status"
)

// printOwners lists who keeps servers of a service out of rotation, for luavs status.
func printOwners(w io.Writer, s status.ServiceStatus) {
	for _, srv := range s.AllServers() {
		if len(srv.AdminStates()) > 0 {
			terminal.Fprintf(w, "  kept out: %s by %s\n", label(srv), await.DescribeOwners(srv))
		}
	}
}

// explainOwners describes each drain or maintenance of a server, for luavs why.
func explainOwners(w io.Writer, srv status.ServerStatus, now time.Time) {
	for _, m := range srv.AdminStates() {
		owner := string(m.Owner)
		switch {
		case m.Owner == model.OwnerClosure && m.By != "":
			owner += " (set by " + m.By + ")"
		case m.By == "" || m.Owner.Kind() != model.OwnerOperator:
		case m.Owner == model.OwnerOperator:
			owner += " " + m.By
		default: // The owner has a name of its own, which must not run into that of the user.
			owner += " (set by " + m.By + ")"
		}
		why := cmp.Or(m.Why, "no reason given")
		terminal.Fprintf(w, "  Kept out by %s for %s (%s)%s: %s\n", owner, since(m.Since, now), m.Kind, await.Expiry(m), why)
	}
}
