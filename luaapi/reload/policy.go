package reload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"luavs/engine/config"
	"luavs/internal/files/ownership"
	"luavs/internal/files/regularfile"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/policy"
)

// A Policy is a loaded policy with its source text.
type Policy struct {
	*policy.Policy
	src      source
	loadedAt time.Time

	// isRequested is true if an operator has asked for this version to be loaded.
	isRequested bool

	// refusedValues says why this version cannot take the latest values of data.follow in place of a rejected edit, or is nil.
	refusedValues *rejectedFile

	// restarts says how often in a row this version has exceeded its memory limit.
	restarts int

	// reloadDeadline is when a postponed reload stops waiting for the policy's work. It is zero if none is postponed.
	reloadDeadline time.Time
}

// Load loads the policies in files and directories without activating them. It returns the errors of all files
// together, and also the policies that have none. The caller must close those.
func Load(ctx context.Context, paths []string, o policy.Options) ([]*Policy, error) {
	files, failed := findFiles(paths)
	errs := slices.Collect(maps.Values(failed))
	var policies []*Policy
	for _, file := range files {
		p, err := loadFile(ctx, file, o)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		policies = append(policies, p)
	}
	return policies, errors.Join(errs...)
}

// loadFile loads a policy that will not become active, so it does not matter who can write its files.
func loadFile(ctx context.Context, file string, o policy.Options) (*Policy, error) {
	src, err := readSource(file, nil)
	if err != nil {
		return nil, err
	}
	p := &Policy{src: src}
	if err := p.load(ctx, src.addTo(o)); err != nil {
		return nil, err
	}
	return p, nil
}

// load loads a policy that may become active. It gets no file that another user could change, and is restarted if it
// exceeds its memory limit. Any goroutine may call load.
func (s *Set) load(ctx context.Context, src source) (*Policy, error) {
	p := &Policy{src: src}
	o := src.addTo(s.options)
	if s.simulated == nil {
		o.Folder.Vet(ownership.CheckOpened)
	} else {
		o.Folder.Override(s.simulated.Override)
	}
	o.Full = func(reason error) {
		if s.options.Full != nil {
			s.options.Full(reason)
		}
		s.overMemory.add(p, reason)
	}
	o.Following.Receive = s.inbox.receiver(src.path)
	if err := p.load(ctx, o); err != nil {
		return nil, err
	}
	return p, nil
}

// addTo returns options that give a load the inputs of this version.
func (s source) addTo(o policy.Options) policy.Options {
	o.Credentials = cmp.Or(s.credentials, settings.CredentialsSucceeding(nil))
	o.Folder = regularfile.SavedFolder(s.path, s.files)
	o.Following.Values = s.followed
	if s.isProven {
		o.VM.LoadBudget = provenFactor * vm.DefaultLoadBudget
	}
	return o
}

// load runs the policy's text, and records in its source which inputs it has used.
func (p *Policy) load(ctx context.Context, o policy.Options) error {
	loaded, err := policy.Load(ctx, p.src.path, p.src.text, o)
	if err != nil {
		return err
	}
	p.Policy = loaded
	p.loadedAt = time.Now()
	p.src.credentials = o.Credentials
	p.src.files = o.Folder.Contents()
	p.src.followed = loaded.Followed()
	return nil
}

func (p *Policy) work() *work.Registry { return p.Config().Work.(*work.Registry) }

// CredentialFiles returns the files with passwords, tokens, keys and certificates that the policy declares. They are
// known only if this package has loaded it.
func (p *Policy) CredentialFiles() []settings.CredentialFile {
	if p.src.credentials == nil {
		return nil
	}
	return p.src.credentials.Files()
}

// isCurrent reports whether neither the policy's text, nor any file or value that it read, has changed.
func (p *Policy) isCurrent(current source) bool {
	if p.src.sum != current.sum || !p.src.followed.Current(current.followed) {
		return false
	}
	isFromSnapshot := current.files != nil
	if isFromSnapshot {
		return p.src.hasFilesOf(current)
	}
	return !slices.ContainsFunc(p.Files(), regularfile.FolderFile.Changed)
}

// configsOf returns the configurations of policies, in any order.
func configsOf(policies map[string]*Policy) []config.Config {
	all := make([]config.Config, 0, len(policies))
	for _, p := range policies {
		all = append(all, p.Config())
	}
	return all
}

const (
	// closeTimeout is how long the cancelled code of a replaced policy may take to exit.
	closeTimeout = 5 * time.Second

	// stopTimeout is how long the handlers of the event "stop" may take.
	stopTimeout = time.Second
)

// closeAll closes all policies concurrently, so that the daemon stops quickly.
func (s *Set) closeAll() {
	var closing sync.WaitGroup
	for _, p := range s.active {
		closing.Go(func() {
			p.runStopHandlers()
			s.close(p)
		})
	}
	for _, running := range s.loads.running {
		closing.Go(func() { running.abandon(s.close) })
	}
	closing.Wait()
}

func (p *Policy) runStopHandlers() {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	p.Stop(ctx)
}

// close closes a policy that is not active, and waits for its running code unless reload_grace lets that finish.
func (s *Set) close(p *Policy) {
	cause := fmt.Errorf("not within %v", closeTimeout)
	ctx, cancel := context.WithTimeoutCause(context.Background(), closeTimeout, cause)
	defer cancel()
	if err := p.Retire(ctx); err != nil {
		s.log.Warn("replaced policy is still running; it can no longer change anything",
			"policy", p.Config().Name, "err", err)
	}
}
