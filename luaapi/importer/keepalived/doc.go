// Package keepalived makes a policy in the words of require "keepalived" from a keepalived.conf.
//
// The policy has what keepalived makes of the file, which is not always what the file seems to say:
// keepalived passes over words that it does not know, and a brace in the wrong place moves blocks. Each
// such line becomes a note. The steps:
//
//   - lines.go, variables.go, include.go: the text as keepalived sees it, line by line;
//   - tree.go: blocks in blocks, by the words that each block knows (grammar.go);
//   - policy.go, virtual_server.go, real_server.go, checkers.go: the policy. Each word of a block has a rule
//     (rules.go, addresses.go, commands.go).
//
// The rules are those of keepalived 2.2.
package keepalived
