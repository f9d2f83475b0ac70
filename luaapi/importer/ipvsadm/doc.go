// Package ipvsadm makes a policy from the rules that ipvsadm -S prints, or from a shell script that calls ipvsadm.
//
// It runs nothing. It follows the path that a script takes with the argument "start" (script.go), as far as literal
// values decide it (variables.go). A rule that depends on more needs the user's decision, and every other command gets
// a note (command.go).
package ipvsadm
