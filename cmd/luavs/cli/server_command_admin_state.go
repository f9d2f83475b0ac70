package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/model"
)

// markOptions are the options of drain, maintenance, force and resume.
type markOptions struct {
	*commandOptions
	tags    map[string]string
	wait    bool
	timeout time.Duration

	waitCluster bool
}

func newMarkOptions(verb string) *markOptions {
	return &markOptions{commandOptions: newCommandOptions(verb)}
}

// tagFlag leaves tags nil unless it is given.
func tagFlag(tags *map[string]string) cli.Flag {
	return funcFlag("tag", "act on the servers that have this tag, given as `KEY=VALUE` (repeatable)", func(text string) error {
		key, value, found := strings.Cut(text, "=")
		if !found || key == "" {
			return errors.New("want KEY=VALUE, such as rack=a or canary=true")
		}
		if *tags == nil {
			*tags = map[string]string{}
		}
		if _, isRepeated := (*tags)[key]; isRepeated {
			return fmt.Errorf("%s is given twice, but a server must have all of the tags", key)
		}
		(*tags)[key] = value
		return nil
	})
}

func (o *markOptions) ownerFlag(usage string) cli.Flag {
	return stringFlag("owner", &o.command.Owner, usage)
}

func (o *markOptions) timeoutFlag() cli.Flag {
	return durationFlag("timeout", &o.timeout, positiveDuration, "fail after waiting for this `DURATION`; implies --wait (default: no limit)")
}

// sendFor sends the command for some servers, and prints the result and its warnings.
func (o *markOptions) sendFor(names []string, env Env) (api.CommandReply, error) {
	single := ""
	switch {
	case len(names) == 0 && o.tags == nil:
		return api.CommandReply{}, usagef("%s: no server given; usage: luavs %[1]s SERVER..., or luavs %[1]s --tag KEY=VALUE", o.command.Do)
	case len(names) == 1:
		single = names[0] // Only a single name can also stand for a VIP or a director.
	case len(names) > 0:
		o.command.Servers = names
	}
	o.command.Tags = o.tags
	return o.sendDespiteSuspects(single, env)
}

// sendDespiteSuspects sends the command. One that waits is repeated while keep forbids it only because of suspects, but
// for no longer than --timeout, or than one suspicion is worth waiting for.
func (o *markOptions) sendDespiteSuspects(server string, env Env) (api.CommandReply, error) {
	const pause = time.Second
	giveUpAt := time.Now().Add(min(model.LastingSuspicion, cmp.Or(o.timeout, model.LastingSuspicion)))
	for {
		now := time.Now()
		reply, err := o.send(server, env, func(s request.Result) string { return describeState(s) + o.expiryText(now) })
		mayRepeat := o.waits() && errors.Is(err, model.ErrKeepForNow) && now.Before(giveUpAt)
		if !mayRepeat {
			return reply, err
		}
		time.Sleep(pause)
	}
}
