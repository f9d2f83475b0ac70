package vrrp

import (
	"os/exec"
	"testing"
	"time"
)

func TestASuccessorContinuesARoleOnlyOnce(t *testing.T) {
	for _, role := range []string{Master, Backup} {
		withLoneDirector(t, func(t *testing.T, l *lone) {
			specs := []Spec{l.spec("floating", 1)}
			l.Inherit([]Status{{Name: "floating", State: role}})
			l.Declare(specs)
			pass(time.Second)
			expect(t, "state after the upgrade", l.StatusOf("floating").State, role)

			l.Declare(nil)
			pass(time.Minute)
			l.Declare(specs)
			pass(time.Second)
			expect(t, "state of a new vrrp with that name", l.StatusOf("floating").State, Backup)
		})
	}
}

func TestTheKernelOverrulesAnInheritedRole(t *testing.T) {
	s := NewSet(Options{Saver: forgetful{}, Worker: func() *exec.Cmd { return nil }})
	s.Inherit([]Status{{Name: "web", State: Master}})

	expect(t, "a vrrp with addresses stays master without them", s.inheritedRole(testSpec(3)).HoldsUnseen, false)
	expect(t, "a vrrp without addresses stays master", s.inheritedRole(Spec{Name: "web"}).HoldsUnseen, true)
}
