package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v3"

	"luavs/checks/connect"
	"luavs/cmd/luavs/daemon"
	"luavs/engine/config"
	"luavs/internal/textfmt"
	"luavs/ipvs/proxy"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/modules/halib"
	"luavs/luaapi/policy"
	"luavs/luaapi/reload"
)

type checkOptions struct {
	dataplane daemon.Dataplane
	share     []string
	as        string
	allowed   host.Permissions
	absent    []string // directories and users of the flags that this machine lacks
}

func checkCommand() command { return new(checkOptions).command() }

func (o *checkOptions) command() command {
	return command{
		name:       "check",
		operands:   policyPaths,
		summary:    "Check policies for errors without applying them",
		example:    "luavs check /etc/luavs",
		likeDaemon: true,
		flags: append([]cli.Flag{
			dataplaneFlag(&o.dataplane),
			shareFlag(&o.share),
			stringFlag("as", &o.as, "check one file as if it were installed at this `PATH`, with the modules and data files there"),
		}, allowFlagsWith(&o.allowed, o.noteAbsent)...),
		run: o.run,
	}
}

// noteAbsent accepts what only the director has, because policies are also checked on other machines.
func (o *checkOptions) noteAbsent(what string, _ error) error {
	o.absent = append(o.absent, what)
	return nil
}

func (o *checkOptions) run(paths []string, env Env) error {
	defer daemon.TuneCollectorForCommand()()
	if o.as != "" && len(paths) != 1 {
		return usagef("check: --as takes one file, as in luavs check --as /etc/luavs/web.lua /tmp/new.lua")
	}
	for _, what := range o.absent {
		fmt.Fprintf(env.Err, "warning: this machine lacks %s, which luavs run needs\n", what)
	}
	spec, err := halib.ReadShareFlags(o.share)
	if err != nil {
		return err
	}
	sysctls := o.dataplane.AssumedSysctls()
	standIn := o.dataplane
	if standIn == daemon.Kernel { // checking needs neither IPVS nor root
		standIn = daemon.Memory
	}
	kernel, closeKernel, err := standIn.Open(env.OpenKernel, proxy.Options{})
	if err != nil {
		return err
	}
	defer closeKernel()
	ownership := newOwnershipReview(env.DaemonUser, o.allowed)
	allowed := permissions(o.allowed, "")
	allowed.Programs.Named = ownership.addProgram
	options := o.dataplane.PolicyOptions(kernel, allowed)
	options.Share = spec
	policies, err := o.load(paths, options, env)
	defer closePolicies(policies)
	ownership.print(env.Err, policies)
	if o.as != "" {
		paths = []string{o.as} // The daemon will never read the copy.
	}
	warnOfAccess(env.Err, ownership.daemon, neededFiles(slices.Concat(paths, o.allowed.Folders), policies, spec))
	if err != nil {
		return err
	}
	director := checkedDirector{sysctls: sysctls, machine: connect.NewMachine(), syncs: slices.ContainsFunc(policies, declaresSync)}
	hints := env.Out
	if env.hintsGoToErr {
		hints = env.Err
	}
	for _, p := range policies {
		c := p.Config()
		services := textfmt.Count(len(c.Services), "virtual server")
		servers := textfmt.Count(countServers(c), "real server")
		fmt.Fprintf(env.Out, "%s: ok, %s, %s\n", c.Name, services, servers)
		for _, vip := range c.VIPs {
			fmt.Fprintf(env.Out, "%s: %v has %v\n", c.Name, vip, vip.Addresses)
		}
		printTracks(env.Out, c)
		if c.Share != nil && len(c.Share.Peers) > 0 {
			fmt.Fprintf(env.Out, "%s: all policies share with the peers %v\n", c.Name, c.Share.Peers)
		} else if c.Share != nil {
			fmt.Fprintf(env.Out, "%s: all policies share through %s\n", c.Name, strings.Join(c.Share.Endpoints, ", "))
		}
		printHints(hints, c, director)
		printPolicyHints(hints, p)
	}
	return nil
}

func (o *checkOptions) load(paths []string, options policy.Options, env Env) ([]*reload.Policy, error) {
	if o.as == "" {
		return loadInactive(paths, options, env)
	}
	options.Log = newLoadLog(env.Err)
	policies, err := loadCopy(paths[0], o.as, options)
	return policies, reviewLoad(policies, err, env)
}

func countServers(c config.Config) (n int) {
	for _, s := range c.Services {
		n += len(s.Servers)
	}
	return n
}

// printTracks lists the checks that each vrrp and announce of a policy tracks.
func printTracks(w io.Writer, c config.Config) {
	for _, t := range c.Tracks {
		weight := ""
		switch {
		case t.WeightAdvised:
			weight = ", with the weight from the file"
		case t.Weight != 0:
			weight = fmt.Sprintf(", with weight %+d", t.Weight)
		}
		fmt.Fprintf(w, "%s: %s tracks %s%s\n", c.Name, t.Of, t.Server.Name, weight)
	}
}
