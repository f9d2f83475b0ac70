// Package ipvsadm makes a policy from the rules that ipvsadm -S prints, or from a shell script that calls
// ipvsadm.
//
// It runs nothing. Of the shell it knows variables with plain values (script.go); a rule that depends on
// more gets a note, and so does every other command. It must not import the packages of other formats.
package ipvsadm
