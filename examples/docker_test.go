package examples

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"luavs/engine/model"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
)

// A container is what a dockerEngine knows of one. Without a network, its Networks are null, as in Podman.
type container struct{ name, role, state, network, ip string }

// A dockerEngine has the operations ContainerList and SystemEvents of Docker's API, as version 1.41 specifies them.
type dockerEngine struct {
	mu         sync.Mutex
	containers []container
	listeners  []func(action string, c container)
}

// dockerFilters has the values of each filter. A container or event must match one value of each.
type dockerFilters map[string][]string

func (f dockerFilters) match(properties map[string]string) bool {
	for name, values := range f {
		if !slices.Contains(values, properties[name]) {
			return false
		}
	}
	return true
}

func (e *dockerEngine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var filters dockerFilters
	if err := json.Unmarshal([]byte(r.FormValue("filters")), &filters); err != nil {
		http.Error(w, `{"message":"invalid filter"}`, http.StatusBadRequest)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	switch r.URL.Path {
	case "/containers/json":
		json.NewEncoder(w).Encode(e.list(filters))
	case "/events":
		e.streamEvents(r.Context(), w, filters)
	default:
		http.NotFound(w, r)
	}
}

func (e *dockerEngine) list(filters dockerFilters) []any {
	e.mu.Lock()
	defer e.mu.Unlock()
	all := []any{}
	for _, c := range e.containers {
		if c.state == "exited" || !filters.match(map[string]string{"label": "role=" + c.role, "status": c.state}) {
			continue
		}
		var networks map[string]any
		if c.network != "" {
			networks = map[string]any{c.network: map[string]string{"IPAddress": c.ip}}
		}
		all = append(all, map[string]any{
			"Id": c.name, "Names": []string{"/" + c.name}, "State": c.state, "Labels": map[string]string{"role": c.role},
			"NetworkSettings": map[string]any{"Networks": networks},
		})
	}
	return all
}

func (e *dockerEngine) streamEvents(ctx context.Context, w http.ResponseWriter, filters dockerFilters) {
	events := make(chan any, 100)
	e.mu.Lock()
	e.listeners = append(e.listeners, func(action string, c container) {
		if filters.match(map[string]string{"type": "container", "event": action, "label": "role=" + c.role}) {
			actor := map[string]any{"ID": c.name, "Attributes": map[string]string{"name": c.name, "role": c.role}}
			select {
			case events <- map[string]any{"Type": "container", "Action": action, "Actor": actor, "scope": "local"}:
			case <-ctx.Done():
			}
		}
	})
	e.mu.Unlock()
	for {
		w.(http.Flusher).Flush()
		select {
		case event := <-events:
			json.NewEncoder(w).Encode(event)
		case <-ctx.Done():
			return
		}
	}
}

// report sends an event. Docker does so before its list changes.
func (e *dockerEngine) report(action string, c container) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, listener := range e.listeners {
		listener(action, c)
	}
}

// put adds or replaces a container in the list.
func (e *dockerEngine) put(c container) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.containers = slices.DeleteFunc(e.containers, func(old container) bool { return old.name == c.name })
	e.containers = append(e.containers, c)
}

func TestTheDockerExampleFollowsEvents(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "d")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	engine := &dockerEngine{containers: []container{
		{"web1", "web", "running", "bridge", "172.17.0.2"},
		{"db", "db", "running", "bridge", "172.17.0.9"},
	}}
	server := &http.Server{Handler: engine}
	go server.Serve(listener)
	defer server.Close()

	lists, ended := make(chan model.Listing, 100), make(chan error, 1)
	watcher := dockerSource(t, socket)
	go func() { ended <- watcher.Watch(t.Context(), func(l model.Listing, _ error) { lists <- l }) }()
	var latest model.Listing
	expect := func(want string) {
		t.Helper()
		servertest.Await(t, func() error {
			got := "no new list"
			for len(lists) > 0 {
				latest = <-lists
				got = membersOf(latest)
				if got == want {
					return nil
				}
			}
			return fmt.Errorf("got %q, want %q", got, want)
		})
	}

	const web1, web2 = "web1=172.17.0.2:80", "web2=172.17.0.3:80"
	first := container{"web1", "web", "running", "bridge", "172.17.0.2"}
	second := container{"web2", "web", "running", "bridge", "172.17.0.3"}
	expect(web1)
	engine.put(container{"elsewhere", "web", "running", "host", ""})
	engine.put(container{"offline", "web", "running", "", ""})
	engine.put(second)
	engine.report("start", second)
	expect(web1 + " " + web2)

	// An event can fall between two subscriptions, so it is repeated. The list still has the container.
	expectToLeave := func(action string, c container, want string) {
		t.Helper()
		servertest.Await(t, func() error {
			engine.report(action, c)
			latest = <-lists
			return servertest.Want(membersOf(latest) == want, "after %s, got %q, want %q", action, membersOf(latest), want)
		})
	}
	expectToLeave("pause", second, web1)
	engine.put(container{"web2", "web", "paused", "bridge", "172.17.0.3"})

	engine.put(second) // No event follows this change.
	expect(web1 + " " + web2)

	engine.put(container{"web1", "web", "exited", "bridge", ""})
	engine.report("die", first)
	expectToLeave("die", second, "")
	if !latest.ReallyEmpty || !strings.Contains(latest.Warning, "has no address") {
		t.Errorf("got %+v, want an empty list that applies, and a warning about the containers without an address", latest)
	}

	server.Close()
	if err := <-ended; err == nil {
		t.Error("the loss of the engine is no error")
	}
}

func membersOf(list model.Listing) string {
	var all []string
	for _, m := range list.Members {
		all = append(all, m.Name+"="+m.Addr.String())
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

// dockerSource returns the source of the example, for an engine at another socket.
func dockerSource(t *testing.T, socket string) model.Watcher {
	src, err := os.ReadFile("docker/policy.lua")
	if err != nil {
		t.Fatal(err)
	}
	text := strings.ReplaceAll(string(src), "/run/docker.sock", socket)
	p, err := policy.Load(t.Context(), "policy.lua", []byte(text), policy.Options{Allow: host.Permissions{Sockets: []string{socket}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Close(context.Background()) })
	return p.Config().Services[0].Sources[0].Source.(model.Watcher)
}
