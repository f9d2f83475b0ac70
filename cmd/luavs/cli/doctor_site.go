package cli

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/daemon"
	"luavs/cmd/luavs/doctor"
	"luavs/engine/config"
	"luavs/engine/control"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/luaapi/modules/halib"
	"luavs/luaapi/policy"
	"luavs/luaapi/reload"
)

// defaultPolicies is where the systemd unit reads the policies.
const defaultPolicies = "/etc/luavs"

// A directorState is what luavs doctor learns from the policies, the kernel and the daemon.
type directorState struct {
	site     doctor.Site
	table    ipvs.Table
	tableErr error
	status   status.Status // zero if no daemon answers
	findings []doctor.Finding
}

func (o *doctorOptions) readDirector(ctx context.Context, paths []string, env Env) (*directorState, error) {
	d := &directorState{site: doctor.Site{Clients: o.clients, Floating: map[netip.Addr]bool{}}}
	d.table, d.tableErr = readTable(env)
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	socket := cmp.Or(o.socket, localSocket()) // never the API: the doctor examines this host
	status, errDaemon := api.NewClient(socket).Status(ctx)
	d.status = status
	d.site.Past = doctor.PastOf(status.Precedents)
	d.findings = doctor.FromTraffic(status.Findings) // the host is examined afresh
	if errDaemon != nil {
		d.findings = append(d.findings, doctor.Gap("client traffic, which the daemon observes", errDaemon.Error()))
	}
	var configs []config.Config
	var err error
	switch {
	case len(paths) > 0:
		configs, err = o.load(paths, d.dataplane(), env)
	case errDaemon == nil:
		configs = o.loadActive(d)
	default:
		configs, err = o.load([]string{defaultPolicies}, d.dataplane(), env)
		if err != nil {
			err = fmt.Errorf("no daemon is running at %s, and %w; name the policies: luavs doctor PATH", socket, err)
		}
	}
	d.describe(configs)
	d.separateProxied()
	return d, err
}

func readTable(env Env) (ipvs.Table, error) {
	kernel, closeKernel, err := env.OpenKernel()
	if err != nil {
		return nil, err
	}
	defer closeKernel()
	return kernel.Table()
}

func (o *doctorOptions) loadOptions(dataplane daemon.Dataplane) (policy.Options, error) {
	spec, err := halib.ReadShareFlags(o.share)
	options := dataplane.PolicyOptions(ipvs.NewMemory(), permissions(o.allowed, o.socket))
	options.Share = spec
	return options, err
}

// load accepts the fields of both data planes, because a stopped daemon does not say which it uses. Only servers of the
// other address family must suit the data plane, since the findings would call a path sound that IPVS cannot take.
func (o *doctorOptions) load(paths []string, dataplane daemon.Dataplane, env Env) ([]config.Config, error) {
	configs, err := o.loadFor(paths, daemon.Memory, env)
	if err != nil || !slices.ContainsFunc(configs, mixesFamilies) {
		return configs, err
	}
	return o.loadFor(paths, dataplane, env)
}

func mixesFamilies(c config.Config) bool {
	for _, service := range c.Services {
		for _, srv := range service.Servers {
			if ipvs.MixesFamilies(service.Spec.ServiceKey, srv.Destination) {
				return true
			}
		}
	}
	return false
}

func (o *doctorOptions) loadFor(paths []string, dataplane daemon.Dataplane, env Env) ([]config.Config, error) {
	options, err := o.loadOptions(dataplane)
	if err != nil {
		return nil, err
	}
	policies, err := loadInactive(paths, options, env)
	defer closePolicies(policies)
	return configsOf(policies), err
}

func configsOf(policies []*reload.Policy) (all []config.Config) {
	for _, p := range policies {
		all = append(all, p.Config())
	}
	return all
}

var allNetworks = []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0"), netip.MustParsePrefix("::/0")}

// loadRunning loads a policy that the daemon runs. It may declare any VIP and route, because nothing is applied here.
// Files, variables and programs would be used with the operator's privileges, so they still need their flags.
func (o *doctorOptions) loadRunning(path string, dataplane daemon.Dataplane) ([]config.Config, error) {
	if !filepath.IsAbs(path) {
		return nil, fmt.Errorf("%s is a relative path; pass the file to luavs doctor", path)
	}
	options, err := o.loadOptions(dataplane)
	if err != nil {
		return nil, err
	}
	options.Log = slog.New(slog.DiscardHandler)
	options.Allow.Networks, options.Allow.Routes = allNetworks, true
	policies, err := reload.Load(context.Background(), []string{path}, options)
	defer closePolicies(policies)
	if err != nil {
		return nil, fmt.Errorf("the policy does not load in luavs doctor, which takes the same flags as the daemon: %w", err)
	}
	return configsOf(policies), nil
}

// dataplane returns the data plane of the daemon, or IPVS if there is no daemon.
func (d *directorState) dataplane() daemon.Dataplane {
	return cmp.Or(daemon.Dataplane(d.status.Dataplane), daemon.Kernel)
}

// separateProxied moves the virtual servers of a daemon with the proxy out of the reach of the rules about IPVS.
func (d *directorState) separateProxied() {
	if d.dataplane() != daemon.Proxy {
		return
	}
	isOfDaemon := map[string]bool{}
	for _, s := range d.status.AllServices() {
		isOfDaemon[s.Service] = true
	}
	var others []doctor.Service
	for _, s := range d.site.Services {
		if isOfDaemon[s.ServiceKey.String()] {
			d.site.Proxied = append(d.site.Proxied, s)
		} else {
			others = append(others, s)
		}
	}
	d.site.Services = others
}

// otherProblems counts the daemon's problems that are not findings.
func (d *directorState) otherProblems() int {
	all := slices.Clone(d.status.Open)
	for _, p := range d.status.Policies {
		for _, s := range p.Services {
			all = append(all, s.Open...)
		}
	}
	return len(slices.DeleteFunc(all, func(p problem.Problem) bool {
		return p.Silenced || p.Name.Kind().IsFinding || p.Name == problem.VIPUnconfirmed
	}))
}

// loadActive returns the daemon's policies. For a file that does not load here, the status stands in.
func (o *doctorOptions) loadActive(d *directorState) (all []config.Config) {
	for _, p := range d.status.Policies {
		configs, err := o.loadRunning(p.Name, d.dataplane())
		if err == nil {
			all = append(all, configs...)
			continue
		}
		d.findings = append(d.findings, doctor.Gap("servers that are out of rotation", err.Error()))
		var c config.Config
		for _, s := range p.Services {
			if key, err := ipvs.ParseServiceKey(s.Service); err == nil && !s.Leaving {
				c.Services = append(c.Services, model.Service{Name: s.Name, Spec: ipvs.Service{ServiceKey: key, Scheduler: s.Scheduler}, Silence: s.Silence})
			}
		}
		all = append(all, c)
	}
	return all
}

// hasFTPCheck relies on the ID of a check, which begins with its kind.
func hasFTPCheck(srv model.Server) bool {
	return slices.ContainsFunc(srv.Checks, func(c model.Check) bool {
		kind, _, _ := strings.Cut(c.ID, " ")
		return kind == "ftp"
	})
}

// describe fills in the site.
func (d *directorState) describe(configs []config.Config) {
	d.site.Elected = map[netip.Addr]bool{}
	d.site.Vacant = map[netip.Addr]bool{}
	installed := plan.ByKey(d.table)
	for _, c := range configs {
		for _, s := range c.Services {
			if !s.Spec.IsMonitor() {
				entry := control.Unpinned(installed[s.Spec.ServiceKey], s.Spec)
				d.site.Services = append(d.site.Services, doctor.Service{
					Name: s.Name, Service: s.Spec, Servers: serversToExamine(s, entry), Load: doctor.LoadOf(entry), Silence: s.Silence,
					HasFTPCheck: slices.ContainsFunc(s.Servers, hasFTPCheck),
				})
			}
		}
		if c.Share != nil {
			d.site.SharePeers = c.Share.Peers
		}
		d.site.Routers = append(d.site.Routers, c.VIPs...)
		for _, vip := range c.VIPs {
			d.float(vip.Addresses, vip.ID, false)
		}
	}
	for _, vip := range d.status.VIPs {
		d.float(vip.Addresses, vip.ID, vip.State == vrrp.Master)
		for _, a := range vip.Addresses {
			d.site.Vacant[a.Prefix.Addr()] = d.isCertainlyVacant(vip)
		}
	}
	if cluster := d.status.Share; cluster != nil && cluster.Listen.IsValid() { // the daemon may have its peers from --share
		d.site.SharePeers = []netip.AddrPort{cluster.Listen}
		for _, peer := range cluster.Peers {
			d.site.SharePeers = append(d.site.SharePeers, peer.Address)
		}
	}
}

// isCertainlyVacant follows the daemon, which tells a missing master from one that it only fails to hear.
func (d *directorState) isCertainlyVacant(vip vrrp.Status) bool {
	return slices.ContainsFunc(d.status.Open, func(p problem.Problem) bool {
		return p.Name == problem.NoMaster && p.VIP == vip.String()
	})
}

func (d *directorState) float(addresses []vrrp.Address, id uint8, master bool) {
	for _, a := range addresses {
		d.site.Floating[a.Prefix.Addr()] = master
		d.site.Elected[a.Prefix.Addr()] = id != 0
	}
}

// serversToExamine returns the declared servers and those in the kernel. Once the kernel has the service,
// its weights say who gets clients.
func serversToExamine(s model.Service, installed *ipvs.Entry) []ipvs.Destination {
	byAddr := map[netip.AddrPort]ipvs.Destination{}
	for _, d := range s.SorryServers {
		d.Weight = 0
		byAddr[d.Addr] = d
	}
	for _, server := range s.Servers {
		d := server.Destination
		if installed != nil {
			d.Weight = 0
		}
		byAddr[d.Addr] = d
	}
	if installed != nil {
		for _, actual := range installed.Destinations {
			d := cmp.Or(byAddr[actual.Addr], actual.Destination)
			d.Weight = actual.Weight
			byAddr[d.Addr] = d
		}
	}
	return plan.SortMembers(slices.Collect(maps.Values(byAddr)))
}
