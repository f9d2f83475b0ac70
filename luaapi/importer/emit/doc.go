// Package emit writes the text of a policy that an importer makes, and collects what the importer has to tell.
//
// What it writes is valid Lua whatever the original contains: texts are quoted, and comments stay on their line. Each
// note stands in the policy where it belongs; one of level [Impossible] is a call of error, so the policy does not load
// until you have decided what to do.
package emit
