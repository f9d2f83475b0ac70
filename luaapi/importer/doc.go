// Package importer makes policies from the configurations of other directors.
//
// Each format has a package below this one, which reads its files and writes to a [emit.Policy]; a
// line in formats makes it known. An importer starts nothing, and asks only the system's resolver for
// host names. It reads the files that it is given, and those that they include: from their own
// directories and from [Options.Root] only.
package importer
