// Package checktest helps to test checks: it runs them, compares their results, and starts servers that answer well,
// badly or never.
package checktest
