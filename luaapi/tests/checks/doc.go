// Package checks has the tests of health checks as a policy declares them, against real, recorded and fake servers.
package checks
