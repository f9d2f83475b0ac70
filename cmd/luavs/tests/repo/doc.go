// Package repo tests the repository: the direction of imports, the manual's links and tables, the systemd unit, the
// installation, the packages and the container.
package repo
