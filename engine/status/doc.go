// Package status has the JSON form of the engine's state, as commands and the admin socket print it: fields are added,
// never renamed or removed.
//
// It repeats much of the views in package model on purpose: those have Go types for policies, and this form is text
// that scripts have read since the first release.
//
// The package copies and formats.
package status
