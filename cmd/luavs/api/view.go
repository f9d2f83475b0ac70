package api

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"luavs/checks/check"
	"luavs/engine/ha/cluster"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/engine/status/summary"
)

// The status, the view and the event history show a request only what its [scope] permits.

// maxRows bounds the rows of a view.
const maxRows = 10_000

func (s *Server) stream(ctx context.Context) (status.Stream, error) {
	if s.Stream != nil {
		return s.Stream(ctx)
	}
	all, err := s.Status(ctx)
	return status.StreamOf(all), err
}

// status answers GET /v1/status, perhaps with find, reasons, trouble, services, brief and explain of a query.
func (s *Server) status(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	visible, err := s.scopeOf(ctx, servicesOf(ctx))
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	q := ParseQuery(r.URL.Query())
	all := visible.status.Outlining(q.Rejects).With(q.Selects)
	if q.NoServices {
		all = status.StreamOf(all.Status)
	}
	if q.Brief {
		all = all.With(dropUnremarkableChecks)
	}
	if q.Explain {
		all = all.With(explain)
	}
	if all.WriteJSON(w) != nil {
		panic(http.ErrAbortHandler) // the only way to tell the client that the answer is not complete
	}
}

func explain(s *status.ServiceStatus) bool {
	s.Explain()
	return true
}

// dropUnremarkableChecks removes the checks that luavs status does not show. It keeps those with votes, and all checks
// of a server that has a failing, degraded or weighting one, because the status gives that as the reason.
func dropUnremarkableChecks(s *status.ServiceStatus) bool {
	s.Servers = slices.Clone(s.Servers)
	isRemarkable := func(c status.CheckStatus) bool {
		isImpaired := c.Outcome == check.Fail.String() || c.Outcome == check.Degraded.String()
		return isImpaired || c.Advice != ""
	}
	for i, srv := range s.Servers {
		if slices.ContainsFunc(srv.Checks, isRemarkable) {
			continue
		}
		s.Servers[i].Checks = slices.DeleteFunc(slices.Clone(srv.Checks), func(c status.CheckStatus) bool { return c.Votes == nil })
	}
	return true
}

// View returns what the dashboard and luavs top show.
func (s *Server) View(ctx context.Context, q summary.Query) (summary.View, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	visible, err := s.scopeOf(ctx, q.Within)
	if err != nil {
		return summary.View{}, err
	}
	events := s.History.Find(history.Query{Service: q.Service, Limit: cmp.Or(q.Events, 30), Within: visible.services})
	v, err := summary.Look(visible.status, events.Entries, q)
	v.AddOutages(s.History.Outages)
	return v, err
}

func (s *Server) view(w http.ResponseWriter, r *http.Request) {
	q := ParseQuery(r.URL.Query())
	q.Within = servicesOf(r.Context())
	v, err := s.View(r.Context(), q)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	writeJSON(w, v)
}

// ParseQuery returns the query in the parameters of a request. A number that is none has its default.
func ParseQuery(v url.Values) summary.Query {
	return summary.Query{
		Find: v.Get("find"), Trouble: v.Get("trouble") == "true", Sort: v.Get("sort"), Service: v.Get("service"),
		Limit: min(cmp.Or(number(v, "limit"), 100), maxRows), Events: number(v, "events"), Brief: v.Get("brief") == "true",
		Explain: v.Get("explain") == "true", NamesPeers: v.Get("names") == "true", NoServices: v.Get("services") == "false",
		SkipsReasons: v.Get("reasons") == "false",
	}
}

func number(v url.Values, name string) int {
	n, _ := strconv.Atoi(v.Get(name))
	return max(0, n)
}

func queryText(q summary.Query) string {
	return url.Values{
		"find": {q.Find}, "trouble": {fmt.Sprint(q.Trouble)}, "sort": {q.Sort}, "service": {q.Service},
		"limit": {fmt.Sprint(q.Limit)}, "events": {fmt.Sprint(q.Events)}, "brief": {fmt.Sprint(q.Brief)}, "explain": {fmt.Sprint(q.Explain)},
		"names": {fmt.Sprint(q.NamesPeers)}, "services": {fmt.Sprint(!q.NoServices)}, "reasons": {fmt.Sprint(!q.SkipsReasons)},
	}.Encode()
}

// View returns the verdict, and the virtual servers and events that a query selects.
func (c *Client) View(ctx context.Context, q summary.Query) (v summary.View, err error) {
	err = c.exchange(ctx, http.MethodGet, "/v1/outlook?"+queryText(q), nil, &v)
	return v, err
}

// StatusOf returns the status with only the virtual servers that a query selects.
func (c *Client) StatusOf(ctx context.Context, q summary.Query) (s status.Status, err error) {
	err = c.send(ctx, http.MethodGet, "/v1/status?"+queryText(q), nil, func(r io.Reader) (err error) {
		s, err = status.ReadJSON(r)
		return err
	})
	return s, err
}

func (s *Server) journal(w http.ResponseWriter, r *http.Request) {
	v := r.URL.Query()
	q := history.Query{
		Service: v.Get("service"), Server: v.Get("server"), Since: time.Unix(int64(number(v, "since")), 0),
		After: uint64(number(v, "after")), Limit: number(v, "limit"),
	}
	if names := servicesOf(r.Context()); names != nil {
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		visible, err := s.scopeOf(ctx, names)
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		q.Within = visible.services
	}
	writeJSON(w, s.History.Find(q))
}

func historyQueryText(q history.Query) string {
	return url.Values{
		"service": {q.Service}, "server": {q.Server}, "since": {fmt.Sprint(q.Since.Unix())},
		"after": {fmt.Sprint(q.After)}, "limit": {fmt.Sprint(q.Limit)},
	}.Encode()
}

// History returns entries of the history.
func (c *Client) History(ctx context.Context, q history.Query) (found history.Found, err error) {
	err = c.exchange(ctx, http.MethodGet, "/v1/journal?"+historyQueryText(q), nil, &found)
	return found, err
}

// A scope is what a request may see.
type scope struct {
	status   status.Stream
	services *[]history.Subject // nil: all
}

// scopeOf returns the scope of some virtual servers, or of everything if names is nil.
func (s *Server) scopeOf(ctx context.Context, names *[]string) (scope, error) {
	all, err := s.stream(ctx)
	if err != nil || names == nil {
		return scope{status: all}, err
	}
	// This lists what is visible, so that a new field of the status stays hidden until it is added here.
	visible := status.Status{Policies: []status.PolicyStatus{}, Problems: []string{}, Share: membership(all.Share), Now: all.Now, Host: all.Host, Version: all.Version}
	visible.Director = all.Director
	var subjects []history.Subject
	err = all.Each(func(p *status.PolicyStatus, service status.ServiceStatus) {
		subject := history.Subject{Service: service.Service, Name: service.Name}
		if !slices.ContainsFunc(*names, subject.IsService) {
			return
		}
		subjects = append(subjects, subject)
		if n := len(visible.Policies); n == 0 || visible.Policies[n-1].Name != p.Name {
			visible.Policies = append(visible.Policies, status.PolicyStatus{Name: p.Name, Since: p.Since, Removed: p.Removed})
		}
		policy := &visible.Policies[len(visible.Policies)-1]
		policy.Services = append(policy.Services, service)
	})
	return scope{status.StreamOf(visible), &subjects}, err
}

// membership returns who is in a cluster, without the jobs and problems that may be about any virtual server.
func membership(all *cluster.Status) *cluster.Status {
	if all == nil {
		return nil
	}
	visible := &cluster.Status{Name: all.Name, Directors: []cluster.Director{}, Abstains: all.Abstains, CutOff: all.CutOff}
	for _, d := range all.Directors {
		visible.Directors = append(visible.Directors, cluster.Director{Name: d.Name, Version: d.Version, Abstains: d.Abstains})
	}
	for _, p := range all.Peers {
		p.Problem, p.Takeover.Reason, p.Takeover.Tracked = "", "", ""
		visible.Peers = append(visible.Peers, p)
	}
	return visible
}
