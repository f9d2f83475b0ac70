package membership

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/clock/pausable"
	"luavs/internal/clock/schedule"
	"luavs/internal/files/filewatch"
	"luavs/internal/textfmt"
)

const (
	// maxRetry is the longest pause after a source has failed.
	maxRetry = 10 * time.Second

	// minInterval is the shortest pause between two runs of a source, however short its list
	// is valid.
	minInterval = time.Second

	// maxProblem bounds the reason of a failure, in bytes: it may quote the list.
	maxProblem = 500
)

// dependsOnFiles is a source that reads files.
type dependsOnFiles interface{ Files() []string }

// A sequel is a source that builds on the last run of another.
type sequel func(context.Context) (model.Listing, error)

// List implements [model.Source].
func (s sequel) List(ctx context.Context) (model.Listing, error) { return s(ctx) }

// Source lists servers of one service.
type Source struct {
	decl    model.Discovery
	service *model.Service
	set     *Sources

	servers members   // its last valid list, by address; or those that it retains
	hasList bool      // it has had a valid list, perhaps before a restart; see List.retain
	at      time.Time // of that list; zero: it is from before a restart, or there is none
	problem string    // why its last run failed; empty if it did not
	skipped string    // the entries that its last valid list has left out; empty if none
	warning string    // of its last valid list; empty if none
	polled  bool      // it has run once, with any result

	joined map[netip.AddrPort]joined // see joining

	due       schedule.Func
	latest    time.Time // when it runs even if its files keep changing
	inFlight  bool      // it is running
	pollAgain bool      // its files have changed since it began to run
	removed   bool      // its result is ignored

	// Unless both are nil, one of these takes the place of the source in the next or present run. See
	// [model.Listing.Renew] and [model.Listing.Resume].
	renew, resume sequel

	watching *subscription // nil unless it is a [model.Watcher] that runs

	// hasResponded is true once the source has delivered a list, even an empty one that was refused. An empty list
	// with a warning does not count, because the source itself doubts it.
	hasResponded bool

	// listsNobody is true if the last run has found no server, and was refused for that. Nothing vouches for its servers.
	listsNobody bool
}

// Env has the functions of the loop that sources need.
type Env struct {
	// Failed is called when a source has a new problem.
	Failed func(of *model.Service, problem string)

	Log   *slog.Logger
	Queue *schedule.Queue

	// Background runs work in a goroutine, and then the function that it returns in the loop.
	Background func(work func(ctx context.Context) (done func()))

	// WatchFiles calls FilesChanged when files change, until UnwatchFiles is called.
	WatchFiles   func(*Source, []string)
	UnwatchFiles func(*Source)

	// Listed is called after each run of a source, with whether its result is new, and whether it
	// lists other servers now.
	Listed func(s *model.Service, isNews, changed bool)
}

// Sources runs the sources of a policy.
type Sources struct {
	Env
	runs map[model.Watcher]*watchRun
}

// Declare gives a list a new declaration of its service, and runs each source soon. A source that is
// declared again keeps its list. The previous servers of the service, also from before a restart, stay
// until each source has a list. One that an edit deletes stays only if a source may be replacing it.
func (ss *Sources) Declare(l *List, service *model.Service, before server.List, restored []model.Added, now time.Time) {
	l.redeclare(service, restored)
	old := l.sources
	l.sources = nil
	for _, decl := range service.Sources {
		s := &Source{decl: decl, service: service, set: ss, latest: now}
		s.inherit(old, restored)
		l.sources = append(l.sources, s)
		s.due.Run = func(time.Time) { ss.poll(s) }
		ss.Queue.Schedule(&s.due, s.latest)
		if files, ok := decl.Source.(dependsOnFiles); ok {
			ss.WatchFiles(s, files.Files())
		}
	}
	ss.stop(old)
	if len(l.sources) == 0 {
		return
	}
	mayReplaceDeclared := len(service.Servers) == 0 || addsSource(service, old)
	if !mayReplaceDeclared {
		before = slices.DeleteFunc(slices.Clone(before), func(srv *server.Server) bool { return srv.Origin() == "" })
	}
	l.retain(previous(before, restored))
}

// addsSource reports whether a declaration has a source that is not among the old ones.
func addsSource(service *model.Service, old []*Source) bool {
	return slices.ContainsFunc(service.Sources, func(decl model.Discovery) bool {
		return !slices.ContainsFunc(old, func(o *Source) bool { return o.decl.ID == decl.ID })
	})
}

// inherit copies the state of the same source from before a reload or a restart.
func (s *Source) inherit(old []*Source, restored []model.Added) {
	if s.decl.ByPlace {
		return
	}
	for _, o := range old {
		if o.decl.ID == s.decl.ID {
			s.servers, s.hasList, s.at, s.problem, s.polled = o.servers, o.hasList, o.at, o.problem, o.polled
			s.skipped, s.warning = o.skipped, o.warning
			s.hasResponded = o.hasResponded
		}
	}
	for _, a := range restored {
		if a.Origin == s.decl.ID {
			s.servers, s.hasList = append(s.servers, a.DynamicServer), true
		}
	}
}

// Stop stops the sources of a list. The servers that they listed stay in it.
func (ss *Sources) Stop(l *List) { ss.stop(l.sources) }

func (ss *Sources) stop(all []*Source) {
	for _, s := range all {
		s.removed = true
		ss.Queue.Remove(&s.due)
		ss.UnwatchFiles(s)
		ss.unsubscribe(s)
	}
}

// FilesChanged runs the source once its files are quiet, but not later than otherwise: another
// program may still be writing them, and half a list is often a valid list.
func (s *Source) FilesChanged() {
	switch {
	case s.removed:
	case s.inFlight:
		s.pollAgain = true
	default:
		s.renew, s.resume = nil, nil
		s.set.Queue.Schedule(&s.due, schedule.Earliest(s.latest, time.Now().Add(filewatch.Quiet)))
	}
}

func (ss *Sources) poll(s *Source) {
	s.inFlight, s.pollAgain = true, false
	decl := s.decl
	if watcher, ok := decl.Source.(model.Watcher); ok {
		ss.awaitList(s, watcher)
		return
	}
	switch {
	case s.renew != nil:
		decl.Source = s.renew
	case s.resume != nil:
		decl.Source = s.resume
	}
	ss.Background(func(ctx context.Context) func() {
		listing, err := list(ctx, decl)
		return func() { s.Receive(listing, err, time.Now()) }
	})
}

// list runs a source within its timeout. If it panics, that is its error.
func list(ctx context.Context, d model.Discovery) (listing model.Listing, err error) {
	ctx = pausable.With(ctx, pausable.For(d.Source))
	err = model.Guard(ctx, d.Timeout, "source", "answer", func(ctx context.Context) (err error) {
		listing, err = d.Source.List(ctx)
		if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) && !errors.Is(err, model.ErrShort) {
			return context.Cause(ctx)
		}
		return err
	})
	return listing, err
}

// Receive handles the result of a run. If the source's files have changed since it began, the result is
// ignored, and the source runs again.
func (s *Source) Receive(listing model.Listing, err error, now time.Time) {
	if s.removed {
		return
	}
	s.inFlight = false
	if s.pollAgain {
		s.latest = now.Add(s.decl.Every)
		s.FilesChanged()
		return
	}
	ss, servers, problem, skipped := s.set, s.servers, "", ""
	if err == nil {
		servers, skipped, err = s.validate(listing)
	}
	// A name that has vanished has usually left the list too, perhaps for a replacement, which only a poll can find.
	hasOtherFailures := err != nil || skipped != s.skipped
	if s.renew != nil && hasOtherFailures {
		s.renew = nil
		ss.Queue.Schedule(&s.due, now)
		return
	}
	if err != nil {
		servers, problem = s.servers.asStale(), textfmt.Printable(err.Error(), maxProblem)
		if problem != s.problem {
			s.logFailure(problem)
			ss.Failed(s.service, s.decl.ID+": "+problem)
		}
	} else {
		if s.renew == nil {
			s.at, s.hasList = now, true
		}
		if s.problem != "" {
			ss.Log.Info("server source works again", "service", s.service.Name, "source", s.decl.ID)
		}
	}
	isEmpty := errors.Is(err, errEmptyList)
	isPlainlyEmpty := isEmpty && listing.Warning == ""
	s.hasResponded = s.hasResponded || err == nil || isPlainlyEmpty
	hasNoServers := isEmpty || listing.Vanished
	s.listsNobody = hasNoServers && !listing.Partial
	skipsOthers := err == nil && s.setSkipped(skipped)
	warnsAnew := err == nil && s.setWarning(listing.Warning)
	changed := !slices.Equal(servers, s.servers)
	isNews := changed || skipsOthers || warnsAnew || problem != s.problem || !s.polled
	s.polled, s.servers, s.problem = true, servers, problem
	s.scheduleNext(listing, now)
	ss.Listed(s.service, isNews, changed)
}

// scheduleNext schedules the run that follows a result. It is a renewal if host names expire before the next poll.
func (s *Source) scheduleNext(listing model.Listing, now time.Time) {
	s.latest = now.Add(s.pause(listing.TTL))
	s.renew, s.resume = nil, listing.Resume
	if s.resume != nil {
		s.latest = now
	}
	if s.watching == nil && s.problem == "" {
		nextPoll := s.at.Add(s.decl.Every)
		if s.latest.Before(nextPoll) {
			s.renew = listing.Renew
		} else {
			s.latest = nextPoll
		}
	}
	s.set.Queue.Schedule(&s.due, s.latest)
}

func (s *Source) logFailure(problem string) {
	attrs := []any{"service", s.service.Name, "source", s.decl.ID, "err", problem}
	if s.hasList {
		s.set.Log.Error("server source failed; keeping its last list", attrs...)
	} else {
		s.set.Log.Error("server source failed; it has no list yet", attrs...)
	}
}

// pause returns the time until the next run; keep is how long the last list is valid, or zero.
func (s *Source) pause(keep time.Duration) time.Duration {
	switch {
	case s.watching != nil:
		return burstInterval(len(s.servers))
	case s.problem != "":
		return min(s.decl.Every, maxRetry)
	case keep > 0:
		return min(s.decl.Every, max(keep, minInterval))
	}
	return s.decl.Every
}
