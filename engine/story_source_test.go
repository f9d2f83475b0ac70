package engine

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"luavs/engine/model"
	"luavs/engine/tabletest"
)

// storySource is a server source that returns what the command list says.
type storySource struct {
	s      *story
	result string
	runs   int
}

// sourceOf returns the source with a name. The caller holds the lock.
func (s *story) sourceOf(name string) *storySource {
	if s.sources[name] == nil {
		s.sources[name] = &storySource{s: s}
	}
	return s.sources[name]
}

func (s *story) addSource(svc *model.Service, args []string) {
	set := settings(args[1:], map[string]string{"every": "10s", "keep": "0s", "as": args[0]})
	s.mu.Lock()
	defer s.mu.Unlock()
	svc.Sources = append(svc.Sources, model.Discovery{
		ID:         set["as"],
		Source:     keepFor{s.sourceOf(args[0]), s.duration(set["keep"])},
		Every:      s.duration(set["every"]),
		Timeout:    5 * time.Second,
		AllowEmpty: set["allow-empty"] == "yes", AtOnce: set["at-once"] == "yes", ByPlace: set["by-place"] == "yes",
	})
}

// keepFor is a source with lists that are valid for some time.
type keepFor struct {
	*storySource
	keep time.Duration
}

// List implements [model.Source].
func (src keepFor) List(ctx context.Context) (model.Listing, error) {
	src.s.mu.Lock()
	src.runs++
	result := src.result
	src.s.mu.Unlock()
	if late, ok := strings.CutPrefix(result, "slow "); ok {
		pause, rest, _ := strings.Cut(late, " ")
		d, _ := time.ParseDuration(pause)
		time.Sleep(d)
		result = rest
	}
	switch kind, text, _ := strings.Cut(result, " "); kind {
	case "error":
		return model.Listing{}, errors.New(text)
	case "panic":
		panic(text)
	case "hang":
		<-ctx.Done()
		return model.Listing{}, ctx.Err()
	case "late":
		<-ctx.Done()
		return model.Listing{}, fmt.Errorf("%s; %w", text, model.ErrShort)
	}
	listing := model.Listing{Keep: src.keep}
	for word := range strings.FieldsSeq(result) {
		d := tabletest.Dest(word)
		listing.Members = append(listing.Members, model.Member{Addr: d.Addr, Weight: d.Weight})
	}
	return listing, nil
}

func (s *story) list(args []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sourceOf(args[0]).result = strings.Join(args[1:], " ")
	return nil
}

func (s *story) sourceRuns(args []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	src := s.sourceOf(args[0])
	n := src.runs
	src.runs = 0
	return s.wantBetween(n, args[1:])
}

func (s *story) filesChanged(args []string) error {
	times, pause := 1, time.Duration(0)
	if len(args) > 1 {
		times, pause = s.number(args[1]), s.duration(args[2])
	}
	l := (*s.handle.To.Load()).(*control).l
	for range times {
		err := l.doBeforeCycle(s.ctx, func() error {
			for _, src := range l.services.declared[tabletest.VIP(1)].listed.Sources() {
				if src.ID() == args[0] {
					src.FilesChanged()
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		time.Sleep(pause)
	}
	return nil
}
