package discovery

import (
	"fmt"
	"maps"
	"strings"

	"luavs/engine/model"
)

// asGroup returns an item of a list if it is a target group of Prometheus's file_sd or http_sd:
// {"targets": ["192.168.0.1:9100"], "labels": {"job": "web"}}.
func asGroup(item any) (group map[string]any, ok bool) {
	group, _ = item.(map[string]any)
	_, ok = group["targets"]
	return group, ok
}

// readGroup adds the targets of a group, with its labels as their tags. A group that is not selected is not
// examined: its targets may be URLs or anything else. Labels that begin with "__" can select a group, and are
// then dropped, as in Prometheus.
func (r *listReader) readGroup(place string, group map[string]any) error {
	r.hasGroups = true
	labels, ok := group["labels"].(map[string]any)
	if !ok && group["labels"] != nil {
		return r.add(place, Entry{}, fmt.Errorf("field labels: want an object, got %s", show(group["labels"])))
	}
	if !r.selection.matches(labels) {
		return nil
	}
	maps.DeleteFunc(labels, func(name string, _ any) bool { return strings.HasPrefix(name, "__") })
	tags, err := parseLabels(labels)
	if err != nil {
		return r.add(place, Entry{}, fmt.Errorf("field labels: %w", err))
	}
	targets, ok := group["targets"].([]any)
	if !ok && group["targets"] != nil {
		return r.add(place, Entry{}, fmt.Errorf("field targets: want a list, got %s", show(group["targets"])))
	}
	return r.readTargets(place, targets, tags)
}

// parseLabels leaves a quoted tier as it is. Labels are written for another program, where a tier need not mean a backup.
func parseLabels(labels map[string]any) (model.Tags, error) {
	values, err := tagsOfObject(labels)
	if err != nil {
		return "", err
	}
	return model.NewTags(values)
}

func (r *listReader) readTargets(place string, targets []any, tags model.Tags) error {
	for i, target := range targets {
		e, err := parseItem(target)
		if err != nil {
			r.Skip(fmt.Sprintf("%s, target %d", place, i+1), err)
		} else {
			e.Tags = tags
			r.List = append(r.List, r.selection.withPort(e))
		}
		if err := r.checkLength(); err != nil {
			return err
		}
	}
	return nil
}
