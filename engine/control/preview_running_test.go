package control

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A preview is what `luavs plan` prints. If a daemon is running, the preview learns from its status which services it
// owns, and what operators have set.

// runningServices returns what a preview knows about a daemon. In the notation "web:1 web:2! old:3", the policy web
// declares services 1 and 2, but has left 2 to another program, and the policy old declares service 3.
func runningServices(t *testing.T, notation string) Running {
	t.Helper()
	var all status.Status
	for word := range strings.FieldsSeq(notation) {
		policy, number, _ := strings.Cut(word, ":")
		number, isForeign := strings.CutSuffix(number, "!")
		key := ipvstest.VIP(ipvstest.Number(number))
		services := []status.ServiceStatus{{Service: key.String(), Foreign: isForeign}}
		all.Policies = append(all.Policies, status.PolicyStatus{Name: policy, Services: services})
	}
	running, err := RunningOf(all)
	must(t, err)
	return running
}

func TestAPreviewLeavesForeignServicesAlone(t *testing.T) {
	service1 := []ipvs.ServiceKey{ipvstest.VIP(1)}
	tests := []struct {
		name           string
		kernel, daemon string
		wantRefused    []ipvs.ServiceKey
	}{
		{"the kernel has it, and no daemon runs", "1 rr: 9=1", "", service1},
		{"the daemon owns it", "1 rr: 9=1", "farm:1", nil},
		{"the daemon owns it for another policy", "1 rr: 9=1", "old:1", nil},
		{"it is foreign to the daemon", "1 rr: 9=1", "farm:1!", service1},
		{"the kernel does not have it", "3 rr: 9=1", "", nil},
		{"the kernel has only the service that may be adopted", "2 rr: 9=1", "", nil},
	}
	for _, tt := range tests {
		// Service 1 must not be adopted if it exists already, whereas service 2 may be.
		config := farms(1, 2)
		config.Services[0].RefuseExisting = true

		rest, refused := runningServices(t, tt.daemon).Refused(config, ipvstest.Table(tt.kernel))

		if !slices.Equal(refused, tt.wantRefused) {
			t.Errorf("%s: %v are left alone, want %v", tt.name, refused, tt.wantRefused)
		}
		if got, want := len(rest.Services), 2-len(tt.wantRefused); got != want {
			t.Errorf("%s: %d services remain, want %d", tt.name, got, want)
		}
		if got := len(config.Services); got != 2 {
			t.Errorf("%s: the original config has %d services, want it unchanged with 2", tt.name, got)
		}
	}
}

func TestAPreviewDeletesServicesThatAreNotDeclaredAnyMore(t *testing.T) {
	isFarm := func(policy string) bool { return policy == "farm" }
	tests := []struct{ name, kernel, daemon, want string }{
		{"no daemon runs", "1 rr: 1=1\n2 rr: 2=1", "", ""},
		{"the policy has dropped a service", "1 rr: 1=1\n2 rr: 2=1", "farm:1 farm:2", "- tcp 10.0.0.2:80"},
		{"the kernel does not have that service", "1 rr: 1=1", "farm:1 farm:2", ""},
		{"foreign services stay", "2 rr: 2=1\n3 rr: 3=1", "farm:1 farm:2!", ""},
		{"services of other policies stay", "2 rr: 2=1", "farm:1 old:2", ""},
		{"a service that moves to the policy stays", "1 rr: 1=1", "old:1", ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			steps := Previewer{Running: runningServices(t, tt.daemon)}.Gone(ipvstest.Table(tt.kernel), isFarm, farms(1))

			expectSteps(t, steps, tt.want)
		})
	}
}

func TestAStatusWithAnInvalidServiceKeyIsAnError(t *testing.T) {
	policy := status.PolicyStatus{Name: "web", Services: []status.ServiceStatus{{Service: "nonsense"}}}

	_, err := RunningOf(status.Status{Policies: []status.PolicyStatus{policy}})

	const want = `status of policy web: service "nonsense"`
	if !strings.Contains(errorText(err), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

// previewFor returns the steps that a running engine would take if it loaded a config.
func previewFor(t *testing.T, e *Engine, kernel plan.Kernel, config config.Config) []plan.Step {
	t.Helper()
	running, err := RunningOf(mustStatus(t, e))
	must(t, err)
	steps, err := Previewer{Running: running}.Preview(t.Context(), config, mustTable(t, kernel))
	must(t, err)
	return steps
}

func TestAPreviewKeepsWhatOperatorsHaveSet(t *testing.T) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		mustLoad(t, e, farm(passes))
		mustCommand(t, e, request.Command{Do: request.DoAdd, Server: "192.168.0.9:80", Weight: new(4)})
		mustCommand(t, e, request.Command{Do: request.DoWeight, Server: "192.168.0.2:80", Weight: new(7)})
		mustCommand(t, e, request.Command{Do: request.DoDrain, Server: "192.168.0.1:80"})
		time.Sleep(time.Minute)

		expectSteps(t, previewFor(t, e, kernel, farm(passes)), "")

		// A weight that was edited in the policy replaces the operator's.
		edited := farm(passes)
		edited.Services[0].Servers[1].Destination.Weight = 5
		const want = "~ tcp 10.0.0.1:80 -> 192.168.0.2:80 nat weight 5 (was nat weight 7)"
		expectSteps(t, previewFor(t, e, kernel, edited), want)
	})
}

func TestAPreviewKeepsADrainAtANewAddress(t *testing.T) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		site := func(vip int) config.Config {
			c := farm(passes)
			c.Services[0].Name, c.Services[0].Spec.ServiceKey = "web", ipvstest.VIP(vip)
			return c
		}
		mustLoad(t, e, site(1))
		mustCommand(t, e, request.Command{Do: request.DoDrain, Server: "192.168.0.1:80"})
		time.Sleep(time.Minute)

		steps := fmt.Sprint(previewFor(t, e, kernel, site(5)))

		if strings.Contains(steps, "192.168.0.1:80") || !strings.Contains(steps, "192.168.0.2:80") {
			t.Errorf("got %s, want only the second server", steps)
		}
	})
}

func TestAPreviewAddsNoServerToAClosedService(t *testing.T) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		smaller := farms(1)
		smaller.Services[0].Servers = smaller.Services[0].Servers[:1]
		mustLoad(t, e, smaller)
		advance(time.Second)
		mustCommand(t, e, closeWeb)

		expectSteps(t, previewFor(t, e, kernel, farms(1)), "")
	})
}

func TestAPreviewKeepsAListedServerOfWeightZero(t *testing.T) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		config := farm(passes)
		source := sourceOf(model.DynamicServer{Addr: ipvstest.RIP(8), Weight: 0})
		config.Services[0].Sources = []model.Discovery{
			{ID: "dns", Source: source, Every: time.Minute, Timeout: time.Second},
		}
		mustLoad(t, e, config)
		time.Sleep(time.Minute)
		expectTable(t, kernel, "1 wrr: 1=1 2=3 8=0")

		steps := previewFor(t, e, kernel, config)

		expectSteps(t, steps, "")
	})
}
