package database

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

var mysqlDialect = dialect{
	replicaQuery: mysqlReplicaQuery,
	askLag:       askMySQLLag,
	lagPrivilege: "SLAVE MONITOR in MariaDB, or REPLICATION CLIENT in MySQL",
}

// These queries return a row for each source of a replica.
const (
	// MariaDB executes only the first comment, and omits its named connections without ALL. MySQL executes only the
	// second, and rejects the query before 8.0.22. With that version in the comment, it would run SHOW STATUS instead.
	// The greeting cannot choose the query, because it may be that of a proxy.
	mysqlChannelsQuery    = "SHOW /*M! ALL SLAVES */ /*!50700 REPLICA */ STATUS"
	oldMySQLChannelsQuery = "SHOW SLAVE STATUS"
)

// unknownSyntax is the fault of a server that cannot parse a query.
type unknownSyntax struct{ error }

func (e unknownSyntax) Unwrap() error { return e.error }

// A channel is the replication from one source.
type channel struct {
	subject   string // names it in a reason
	isFetched bool   // its I/O thread is connected
	isApplied bool   // its SQL thread runs, so that it has a lag
	lag       time.Duration
}

func channelOf(values row) channel {
	ch := channel{subject: wholeReplica}
	for _, c := range values {
		switch {
		case c.isIn("Channel_Name", "Connection_name") && c.text != "":
			ch.subject = "the replica's channel " + textfmt.Quote(c.text)
		case c.isIn("Replica_IO_Running", "Slave_IO_Running"):
			ch.isFetched = c.text == "Yes"
		case c.isLag():
			ch.lag, ch.isApplied = c.seconds()
		}
	}
	return ch
}

// askMySQLLag evaluates the channel that is furthest behind. All channels must be running.
func askMySQLLag(r *check.Run, limit time.Duration, run queryFunc) error {
	var channels []channel
	add := func(values row) { channels = append(channels, channelOf(values)) }
	err := run(mysqlChannelsQuery, add)
	if _, isOld := errors.AsType[unknownSyntax](err); isOld {
		err = run(oldMySQLChannelsQuery, add)
	}
	if err != nil {
		return err
	}
	if len(channels) == 0 {
		return disconnected{check.Faultf(check.Verdict, "the server is read-only, but has no primary to replicate from")}
	}
	for _, ch := range channels {
		if !ch.isFetched {
			return notConnected(ch.subject)
		}
		if !ch.isApplied {
			return check.Faultf(check.Verdict, "%s applies no changes, because its SQL thread has stopped", ch.subject)
		}
	}
	slowest := slices.MaxFunc(channels, func(a, b channel) int { return cmp.Compare(a.lag, b.lag) })
	return judgeLag(r, slowest.subject, slowest.lag, limit)
}
