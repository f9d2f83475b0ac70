// Package config has [Config], which is everything that one policy declares, and the rules that concern a declaration
// as a whole: which jobs need the option once, and which settings have no effect.
//
// A Config has been validated, and is immutable.
package config
