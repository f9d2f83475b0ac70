// Package textfmt makes texts short and safe for a log line, a table or a shell, and parses percentages.
package textfmt
