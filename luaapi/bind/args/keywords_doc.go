// Package keywords lists the keywords of keepalived, HAProxy and other tools, each with its counterpart in a policy.
//
// The importers take their keywords from these tables, and errors about unknown fields take their advice from
// them. A keyword that is added for an importer therefore gets advice too.
package args
