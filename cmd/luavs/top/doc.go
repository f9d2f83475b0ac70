// Package top shows a director live in a terminal, and takes orders there.
//
// screen.go has what the user has chosen and what keys do, draw.go makes lines of that, and terminal.go
// writes those that have changed. Texts of users never reach the terminal as control characters, and the
// terminal is restored however [Run] ends. It knows the daemon only by [Daemon].
package top
