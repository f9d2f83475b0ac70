// Package runtime has the tests of what a policy can do while it runs, and of what a reload does to that: jobs, tasks,
// sources, files, the store and permissions.
package runtime
