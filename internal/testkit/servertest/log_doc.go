// Package logtest records what a test logs or prints. Only tests may import it.
package servertest
