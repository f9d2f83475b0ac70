package cli

import (
	"fmt"
	"strconv"

	"luavs/engine"
)

func weightCommand() command {
	o := newOrder(engine.DoWeight)
	return command{
		name:     "weight",
		operands: operands{syntax: "SERVER WEIGHT", min: 2, max: 2, noun: "server"},
		summary:  "Override the weight of a server until its policy declares a different one",
		example:  "luavs weight web1 3",
		flags:    o.flags(o.allFlag()),
		run: func(args []string, env Env) error {
			weight, err := strconv.Atoi(args[1])
			if err != nil {
				return usagef("weight: expected an integer after the server, as in luavs weight web1 3")
			}
			o.order.Weight = &weight
			_, err = o.send(args[0], env, func(s engine.Ordered) string {
				return fmt.Sprintf("%s: weight %d", orderedLabel(s), weight)
			})
			return err
		},
	}
}
