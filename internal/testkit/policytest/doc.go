// Package policytest is the fixture for tests that load a whole policy, as in luaapi/policy and luaapi/tests.
//
// [Load] returns what a policy declares, and [LoadError] says why it is rejected. [WithActivePolicy] runs it in a real
// engine, in virtual time:
//
//	WithActivePolicy(t, TwoServerWeb, func(l *Live) {
//		l.FailChecks("192.168.0.1:80")
//		l.Advance(5 * time.Second)
//		l.ExpectMembers("after a failure", "192.168.0.2:80*1")
//	})
//
// A test in luaapi/policy must be in package policy_test to use it. A helper that only one package needs belongs with
// the tests of that package.
package policytest
