// Package cli has the commands of luavs, with their flags, help and text output.
//
// Each command has a file with its name and a line in [groups]. The help, shell completion and
// docs/reference/commands.md are generated from those declarations.
package cli
