// Package checktest helps to test checks: it runs them, compares their results, and
// starts servers that answer well, badly or never.
//
// It must not import a kind of check, so that the tests of each can use it.
package checktest
