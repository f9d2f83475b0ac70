// Package policytest is the fixture for tests that load a whole policy, in luaapi and in luaapi/internal/tests.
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
// This package imports luaapi, so a test in that directory must be in package luaapi_test to use it. A helper that
// only one package needs belongs with the tests of that package.
package policytest
