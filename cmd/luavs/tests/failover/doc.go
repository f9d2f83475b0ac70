// Package failover tests which director of a pair holds the VIP. It has only tests.
//
// Two whole daemons hold real elections in virtual time. Each cell of a table combines a layout of their policies with
// a fault. It is right if clients get the most that either director could give, and no VIP moves without a gain.
//
//   - layouts_test.go has the layouts, and faults_test.go the faults. closures_test.go has both for closed sites.
//   - table_test.go combines them, and accepted_test.go lists the cells that are not right, with the reasons.
//   - director_test.go simulates a director and what it reaches, and play_test.go measures what clients get.
package failover
