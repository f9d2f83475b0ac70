package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v3"

	"luavs/checks/check"
	"luavs/cmd/luavs/daemon"
	"luavs/engine/config"
	"luavs/engine/control"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/discovery"
	"luavs/internal/files/regularfile"
	"luavs/internal/files/textfile"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/policy"
)

// tryCode stands around the text of a policy, which may use names for things of its own. It declares a
// monitor with a check, or with a function that gets the server.
const tryCode = `local try_monitor, try_server = monitor, real_server; %slocal tried = %s
if type(tried) == "function" then
  local f = tried
  tried = check.lua { timeout = "1m", function(rs)
    local results = table.pack(f(rs))
    if results[1] == "degraded" or type(results[1]) == "boolean" or results[1] == nil and results[2] then return unpack(results, 1, results.n) end
    return true, "returned " .. (type(results[1]) == "table" and json.encode(results[1]) or tostring(results[1]))
  end }
end
try_monitor "try" { check = tried, try_server "%v" }`

// kindOfCheck matches a check without any settings, such as http or check.http. Anything else is Lua code.
var kindOfCheck = regexp.MustCompile(`^(check\.)?\w+$`)

type tryOptions struct {
	allowed host.Permissions
	verbose bool
}

func tryCommand() command {
	o := &tryOptions{}
	return command{
		name:       "try",
		operands:   operands{syntax: "CHECK ADDR", min: 2, max: 2, noun: "check"},
		summary:    "Run a health check once: a kind such as http, Lua code, FILE.lua or FILE.lua:FUNCTION",
		example:    `luavs try 'check.http { path = "/healthz" }' 192.168.0.1:80`,
		likeDaemon: true,
		flags: append([]cli.Flag{
			boolFlag("verbose", &o.verbose, "show what the check sends and receives, with secrets redacted"),
		}, allowFlags(&o.allowed)...),
		run: o.run,
	}
}

func (o *tryOptions) run(args []string, env Env) error {
	path, text, own, err := tryPolicy(args[0], args[1])
	if err != nil {
		return fmt.Errorf("try: %w", err)
	}
	socket, err := daemonSocket(env.DaemonFlagsFile)
	if err != nil {
		return fmt.Errorf("try: %w", err)
	}
	ctx, stop := untilSignal()
	defer stop()
	options := daemon.Memory.PolicyOptions(ipvs.NewMemory(), permissions(o.allowed, socket))
	options.Log = newLoadLog(env.Err)
	p, err := policy.Load(ctx, path, text, options)
	if err != nil {
		return printMistakes(err, env.Err)
	}
	defer p.Close(context.Background())
	c := p.Config()
	if own {
		c.Services = c.Services[len(c.Services)-1:]
	}
	if o.verbose {
		ctx = check.WithTranscript(ctx, env.Out)
	}
	return probeServer(ctx, c, args[1], env)
}

// tryPolicy returns the policy for a check: a kind, Lua code, FILE.lua for all that it has, or FILE.lua:CODE.
// If own is true, the check is that of its last service.
func tryPolicy(check, server string) (path string, text []byte, own bool, err error) {
	path, code := "try", check
	if m := regexp.MustCompile(`^([^{("]+\.lua)(?::(.+))?$`).FindStringSubmatch(check); m != nil {
		path, code = m[1], m[2]
		text, err = regularfile.Read(path, compile.MaxSize)
		if err != nil || code == "" {
			return path, text, false, err
		}
		text = append(textfile.Decode(text), '\n')
	} else if kindOfCheck.MatchString(check) {
		code = "check." + strings.TrimPrefix(check, "check.") + " {}"
	}
	addr, err := discovery.ParseAddr(server)
	if bytes.HasPrefix(text, []byte("#")) {
		text = append([]byte("--"), text...)
	}
	return path, fmt.Appendf(nil, tryCode, text, code, addr), true, err
}

// probeServer runs the checks that a config has for a server. It is an error if that is not up then.
func probeServer(ctx context.Context, c config.Config, server string, env Env) error {
	for i := range c.Services {
		service := &c.Services[i]
		service.Sources, service.Decider = nil, nil
		service.Servers = slices.DeleteFunc(service.Servers, func(srv model.Server) bool {
			return len(srv.Checks) == 0 || !history.Subject{Server: srv.Name, Addr: srv.Destination.Addr.String()}.IsServer(server)
		})
	}
	if countServers(c) == 0 {
		return fmt.Errorf("try: %s has no check for a server %q", c.Name, server)
	}
	var failed error
	_, err := control.Previewer{Probe: true, Probed: func(v *model.ServiceView) {
		printProbes(env.Out, v)
		printAdjustedWeights(env.Out, v)
		if len(v.Up()) < len(v.Servers) {
			failed = errReported
		}
	}}.Preview(ctx, c, nil)
	return errors.Join(err, failed)
}

// printAdjustedWeights prints the weight of each server whose checks adjust it. It names the configured weight,
// because a bare address gets the default, which is rarely that of the real server.
func printAdjustedWeights(w io.Writer, v *model.ServiceView) {
	hasAdvice := func(c model.CheckView) bool { return c.Advice != check.Advice{} }
	for _, srv := range v.Servers {
		if srv.Destination.Weight != srv.Configured || slices.ContainsFunc(srv.Checks, hasAdvice) {
			fmt.Fprintf(w, "%s: %s: weight %d, if its configured weight is %d\n", v.Name, srv.Name, srv.Destination.Weight, srv.Configured)
		}
	}
}
