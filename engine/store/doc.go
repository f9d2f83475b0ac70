// Package store saves what must survive a restart of the daemon: the services that it owns, the state of their servers,
// the values that policies put into the module store, and the last good version of each policy file.
//
// # The file
//
// A [Store] has its own directory with three files. The daemon that uses the directory holds a lock on the file lock,
// which contains its process ID. The file key has the 32 random bytes of [secret.Key]. state.db is a bbolt file:
//
//	meta      format                 "luavs 1"
//	meta      checksum               of all other entries; missing before 0.3.0
//	services  tcp 10.0.0.1:80        model.SavedService as JSON
//	values    POLICY NUL NAME        {"value": ..., "expires": time} as JSON
//	versions  POLICY                 Version as JSON, sealed with the key: it contains passwords
//	records   OWNER NUL KEY          JSON: the journal, jobs, hashes of the keys of the dashboard and the API
//
// At each start, [Open] reads the whole file, writes a new one and renames it to state.db. The file therefore does not
// grow with old data, and the daemon only ever writes to a file that it has created. Open keeps a damaged file under a
// name that includes the time. It returns an error if the system does not let it read the file, or if another process
// has locked it. Every release must be able to read the files in testdata, which earlier releases wrote.
//
// The earliest files (commit 45d910f, release 0.1.0) lack the buckets versions and records, and are otherwise the same.
// Open adds those buckets, and 0.1.0 drops them again after a downgrade. Open also converts the entries of earlier
// releases (migrate.go), unless only their policy can interpret them.
//
// Whatever Open cannot read is listed in a fourth file, named lost. [Store.Loss] reports it until an operator deletes
// that file.
//
// # Ownership
//
// Only the goroutine of [Store.Run] writes to the files. The other methods put changes into memory, and none but
// [Store.Sync] waits for the disk. Changes that arrive during a write go into the next one. A [Values] owns the values
// of one policy, and the file has only a copy of them.
//
// # Guarantees
//
// The process may be killed at any moment: the file then has either all changes of a write, or none. If a write fails,
// the daemon keeps running. The Store keeps all changes in memory, retries, and returns the reason from [Store.Problem]
// until a write succeeds.
package store
