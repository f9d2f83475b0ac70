package roll

import (
	"context"
	"strings"
	"testing"

	"luavs/engine/status"
)

func TestTheCommandIsToldOfThePrimary(t *testing.T) {
	for _, service := range []string{"pool", "reads"} {
		inWorld(t, 1, withReads, func(w *world) {
			updatePrimary := func(_ context.Context, s Server) error {
				if s.Primary {
					w.update(numberOf(s.Addr))
				}
				return nil
			}
			w.expectRoll(w.directors[0].runCommand(Options{Service: service, Keep: "0", Update: updatePrimary}), "5", "")
		})
	}
}

func TestTheProgramIsToldOfThePrimary(t *testing.T) {
	for isPrimary, want := range map[bool]string{true: "true", false: "false"} {
		var out strings.Builder
		command := Command{Args: []string{"sh", "-c", `printf %s "$LUAVS_SERVER_PRIMARY"`}, Out: &out}
		server := status.IndexedServer{Service: &status.ServiceStatus{}, ServerStatus: &status.ServerStatus{Primary: isPrimary}}

		err := command.Run(t.Context(), Server{server})

		if err != nil || out.String() != want {
			t.Errorf("got %q, %v; want %q", out.String(), err, want)
		}
	}
}

func TestTheFunctionOfARollCanSwitchOverFirst(t *testing.T) {
	const job = `
cron("0 3 1 12 *", { name = "update" }, roll { service = pool, keep = 0, function(rs)
  if rs.primary then update(number(rs)) end
end })`
	for _, policy := range []string{byRole, byFunction} {
		inWorld(t, 1, policy+job, func(w *world) {
			w.release = func(int) {
				w.locked(func() { w.machines[5].isReplica, w.machines[6].isReplica = true, false })
			}
			w.expectRoll(w.directors[0].runJob("update"), "5", "")
		})
	}
}

func TestADryRunWarnsOnlyOfAPrimary(t *testing.T) {
	for policy, want := range map[string]int{byRole: 1, withBackup: 0} {
		inWorld(t, 1, policy, func(w *world) {
			var out strings.Builder
			w.expectRoll(w.directors[0].runCommand(Options{Service: "pool", DryRun: true, Progress: &out}), "", "")
			if got := strings.Count(out.String(), "updated in place"); got != want {
				t.Errorf("got %d warnings, want %d:\n%s", got, want, &out)
			}
		})
	}
}
