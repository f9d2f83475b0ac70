// Package regularfile reads files of limited size that users name.
//
// It never waits: a named pipe without a writer, a device or a directory is an error.
package regularfile
