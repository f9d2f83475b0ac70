// Package language has the tests of what a policy can declare, read and call.
package language
