// Package database checks MySQL, MariaDB and PostgreSQL servers: it logs in as their clients do, and runs a query if
// one is set.
//
// A server counts logins that break off, and in the end blocks the machine that they come from. So each run ends its
// login properly, also when there is no user to log in as. What a server sends has a limit, and the run's deadline ends
// every read.
package database
