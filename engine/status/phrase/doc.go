// Package phrase has the short texts that problems and displays have in common: ages, lists of names, groups of
// servers, and the names of directors.
package phrase
