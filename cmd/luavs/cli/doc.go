// Package cli has the commands of luavs, with their flags, help and text output.
//
// Each command has a line in [groups], and a file with its name or with that of its closest relative, as resume is in
// drain.go. The help, shell completion and docs/reference/commands.md are generated from those declarations.
package cli
