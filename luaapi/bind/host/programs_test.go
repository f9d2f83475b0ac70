package host

import (
	"fmt"
	"os/user"
	"testing"

	"luavs/checks/program"
	"luavs/internal/testkit/fieldtest"
	"luavs/luaapi/bind/args"
)

var asNobody = Programs{Allowed: true, Users: []string{"nobody", "deploy"}}

func TestTheFirstAllowedUserIsTheDefault(t *testing.T) {
	read := func(f *args.Fields) string { return asNobody.Settings(f).User }
	fieldtest.WantValues(t, read, map[string]string{``: "nobody", `user = "deploy"`: "deploy"})
	fieldtest.WantMistakes(t, read, map[string]string{`user = "root"`: "--exec-user root"})
}

func TestOnlyProgramsOfTheDaemonsUserAreVetted(t *testing.T) {
	daemon, err := user.Current()
	if err != nil {
		t.Skipf("needs a user with a name: %v", err)
	}
	isVetted := func(f *args.Fields) bool { return Programs{Allowed: true}.Settings(f).Vet != nil }
	fieldtest.WantValues(t, isVetted, map[string]string{
		``: "true",
		fmt.Sprintf("user = %q", daemon.Username): "true",
		`user = "luavs-stranger"`:                 "false",
	})
}

func TestACommandIsAListOfStrings(t *testing.T) {
	read := func(f *args.Fields) program.Command { return asNobody.Command(f, "exec.run") }
	fieldtest.WantMistakes(t, read, map[string]string{
		`"sleep", "1", env = { A = "b" }`: "",
		`"sleep", true`:                   "want a string",
		``:                                "no program",
	})
}
