package cli

import (
	"io"
	"strings"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/ha/cluster"
	"luavs/engine/status"
)

// printClusterDrains prints the drains that have not finished on all directors.
func printClusterDrains(w io.Writer, s status.ServiceStatus) {
	if s.ClusterDrain != nil {
		printClusterDrain(w, "all servers", s.ClusterDrain)
	}
	for _, srv := range s.Servers {
		if srv.ClusterDrain != nil {
			printClusterDrain(w, srv.Addr, srv.ClusterDrain)
		}
	}
}

func printClusterDrain(w io.Writer, subject string, progress *cluster.DrainProgress) {
	if len(progress.Pending) > 0 {
		terminal.Fprintf(w, "  drain of %s is still in progress on %s\n", subject, strings.Join(progress.Pending, ", "))
	}
	if len(progress.Unknown) > 0 {
		terminal.Fprintf(w, "  drain of %s is unconfirmed: %s\n", subject, strings.Join(progress.Unknown, "; "))
	}
}
