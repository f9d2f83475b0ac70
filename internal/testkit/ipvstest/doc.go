// Package ipvstest supports tests of package ipvs and of its users.
//
// [Conformance] runs scripts with the answers of Linux (scripts.go) against a kernel or a model of it; running both
// keeps the model correct. With the build tag kernel, Namespace gives a test its own network namespace, and a Monitor
// records every table that the kernel has had in it.
package ipvstest
