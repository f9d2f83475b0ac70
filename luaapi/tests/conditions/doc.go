// Package conditions tests what each safeguard makes of each condition of a real server. It has only tests.
package conditions
