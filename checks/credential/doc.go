// Package credential follows the files that hold certificates, keys, passwords and tokens.
//
// A file is read by its path each time that it is needed, so it may be rewritten, renamed over or
// reached through a symbolic link that changes. Nothing runs in the background, and no error shows
// the content of a file.
//
// An invalid or half-renewed certificate never replaces a valid one.
package credential
