package request

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
)

// Validate returns an error if the command is malformed, regardless of which servers exist.
func (c Command) Validate() error {
	fields, isKnown := fieldsOf(c.Do)
	hasStrayName := c.Name != "" && !fields.has(takesName)
	hasStrayWeight := c.Weight != nil && !fields.has(takesWeight)
	lacksWeight := c.Weight == nil && !c.isRelative() && fields.has(needsWeight)
	hasInvalidWeight := c.Weight != nil && !isValidWeight(*c.Weight)
	deadline, deadlineErr := schedule.ParseDuration(cmp.Or(c.Deadline, "0"))
	switch {
	case !isKnown:
		known := Verbs()
		last := len(known) - 1
		return fmt.Errorf("%q: want %s or %s", textfmt.OneLine(c.Do), strings.Join(known[:last], ", "), known[last])
	case c.Deadline != "" && !fields.has(takesDeadline):
		return errors.New("only drain, maintenance and close take a deadline")
	case hasStrayName:
		return errors.New("only add takes a name")
	case hasStrayWeight:
		return errors.New("only add and weight take a weight")
	case lacksWeight || hasInvalidWeight:
		return fmt.Errorf("want a weight from 0 to %d", math.MaxInt32)
	case deadlineErr != nil || deadline < 0:
		return fmt.Errorf(`deadline %q: want a duration such as "90s" or "5m"`, textfmt.OneLine(c.Deadline))
	}
	return cmp.Or(c.validateWholeService(fields), c.validateRelative(), c.validateOptions(fields), c.validateForce())
}

func isValidWeight(weight int) bool { return weight >= 0 && weight <= math.MaxInt32 }

// validateWholeService validates the target of close and reopen. An empty variable must never select everything.
func (c Command) validateWholeService(fields verbFields) error {
	isForWholeService := fields.has(needsService)
	namesOnlyServices := !lacksAName(c.ServiceNames()) && c.Server == ""
	switch {
	case c.Services != nil && !isForWholeService:
		return errors.New(`only close and reopen take "services"`)
	case c.Services != nil && c.Service != "":
		return errors.New(`want only one of "service" and "services"`)
	case c.Services != nil && lacksAName(c.Services):
		return errors.New("services: want one or more names, addresses or VIPs")
	case isForWholeService && !namesOnlyServices:
		return errors.New(`want the name, the address or the VIP of a virtual server in "service", and no "server"`)
	}
	return nil
}

func lacksAName(names []string) bool { return len(names) == 0 || slices.Contains(names, "") }

// isRelative reports whether the command states a weight in terms of the declared one.
func (c Command) isRelative() bool { return c.Percent != nil || c.Reset }

// validateRelative validates the fields that only weight takes.
func (c Command) validateRelative() error {
	switch {
	case !c.isRelative():
	case c.Do != DoWeight:
		return errors.New(`only weight takes "percent" or "reset"`)
	case c.Weight != nil, c.Reset && c.Percent != nil:
		return errors.New(`want only one of "weight", "percent" and "reset"`)
	case c.Reset && c.For != "":
		return errors.New("a reset does not expire, so it takes no duration")
	case c.Percent != nil && !(*c.Percent >= 0 && *c.Percent <= check.MaxPercent):
		return fmt.Errorf("want a percentage from 0%% to %d%%", check.MaxPercent)
	}
	return nil
}

// validateOptions validates the fields that are mainly for drain, maintenance and resume.
func (c Command) validateOptions(fields verbFields) error {
	_, keepErr := model.ParseReserve(c.Keep)
	lasts, forErr := schedule.ParseDuration(c.For)
	grace, graceErr := schedule.ParseDuration(c.Grace)
	selectsSeveral := c.Servers != nil || c.Tags != nil
	isValidGrace := graceErr == nil && grace >= 0
	isValidFor := forErr == nil && lasts > 0
	switch {
	case selectsSeveral && !fields.has(takesSeveral):
		return errors.New("only drain, maintenance, force and resume take servers or tags")
	case c.Owner != "" && !fields.has(takesOwner):
		return errors.New("only drain, maintenance and resume take an owner")
	case c.Keep != "" && !fields.has(takesKeep):
		return errors.New(`only drain, maintenance and close take "keep"`)
	case !c.TakesOut() && c.Sessions:
		return errors.New(`only drain and maintenance take "sessions"`)
	case c.For != "" && !fields.has(takesFor):
		return errors.New(`only drain, maintenance, close, weight and force take "for"`)
	case !c.TakesOut() && c.Grace != "":
		return errors.New(`only drain and maintenance take "grace"`)
	case c.Repeat && !fields.has(takesRepeat):
		return errors.New(`only resume and reopen take "repeat"`)
	case c.Grace != "" && !isValidGrace:
		return fmt.Errorf(`grace %q: want a duration such as "5m"`, textfmt.OneLine(c.Grace))
	case c.Servers != nil && lacksAName(c.Servers):
		return errors.New("servers: want one or more addresses or names")
	case c.Keep != "" && keepErr != nil:
		return fmt.Errorf("keep %q: %w", textfmt.OneLine(c.Keep), keepErr)
	case c.For != "" && !isValidFor:
		return fmt.Errorf(`for %q: want a duration above zero, such as "2h"`, textfmt.OneLine(c.For))
	case len(c.Owner) > model.MaxOwnerName || c.Owner != textfmt.OneLine(c.Owner):
		return fmt.Errorf("owner: want a name on one line with at most %d bytes", model.MaxOwnerName)
	}
	return nil
}

// maxForce limits a force, so that a forgotten one cannot switch off the health checks for good.
const maxForce = 24 * time.Hour

// validateForce validates the duration of a force.
func (c Command) validateForce() error {
	lasts, _ := schedule.ParseDuration(c.For)
	isInRange := lasts > 0 && lasts <= maxForce
	if c.Do == DoForce && !isInRange {
		return errors.New(`for: want a duration of up to 24h, such as "1h"`)
	}
	return nil
}
