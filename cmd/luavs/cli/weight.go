package cli

import (
	"fmt"
	"strconv"
	"time"

	"luavs/engine/control/request"
	"luavs/internal/textfmt"
)

func weightCommand() command {
	o := newCommandOptions(request.DoWeight)
	return command{
		name:     "weight",
		operands: operands{syntax: "SERVER WEIGHT|PERCENT%|reset", min: 2, max: 2, noun: "server"},
		summary:  "Override the weight of a server until you reset it, or its policy declares a different one",
		example:  `luavs weight web1 50% --for 2h --why "rebuilding its RAID"`,
		flags:    o.flags(o.allFlag(), o.forFlag("return to the declared weight after this `DURATION`, such as 2h")),
		run:      o.weigh,
	}
}

func (o *commandOptions) weigh(args []string, env Env) error {
	weight, err := strconv.Atoi(args[1])
	percent, isPercent := textfmt.ParsePercent(args[1])
	switch {
	case err == nil && weight >= 0:
		o.command.Weight = &weight
	case isPercent:
		o.command.Percent = &percent
	case args[1] == "reset":
		o.command.Reset = true
	default:
		return usagef("weight: expected an integer of 0 or more after the server, as in luavs weight web1 3, a percentage such as 50%%, or reset")
	}
	now := time.Now()
	_, err = o.send(args[0], env, func(s request.Result) string {
		return fmt.Sprintf("%s: weight %d%s", resultLabel(s), *s.Weight, o.expiryText(now))
	})
	return err
}
