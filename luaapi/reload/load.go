package reload

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"luavs/luaapi"
	"luavs/luaapi/beside"
	"luavs/luaapi/internal/credentials"
	"luavs/luaapi/trust"
	"luavs/luaapi/vm"
)

// A Policy is a loaded policy with its source text.
type Policy struct {
	*luaapi.Policy
	src      source
	loadedAt time.Time // when it was loaded
	restarts int       // how often in a row it exceeded its memory limit
	reloadBy time.Time // the deadline of a reload that waits for its work; zero: none does
}

// Load loads the policies in files and directories without activating them. The error has
// all mistakes of all files; the policies without mistakes are returned, too. The caller
// must close them.
func Load(ctx context.Context, paths []string, o luaapi.Options) ([]*Policy, error) {
	files, missing := findFiles(paths)
	failed := slices.Collect(maps.Values(missing))
	var policies []*Policy
	for _, file := range files {
		src, err := read(file, nil)
		if err == nil {
			var p *Policy
			if p, err = load(ctx, src, o, nil); err == nil {
				policies = append(policies, p)
			}
		}
		failed = append(failed, err)
	}
	return policies, errors.Join(failed...)
}

// load loads a policy. If it may become active, full is called once if it exceeds its memory limit;
// then it gets no file beside it that another user could change. Otherwise full is nil.
func load(ctx context.Context, src source, o luaapi.Options, full func(*Policy, error)) (*Policy, error) {
	src.credentials = cmp.Or(src.credentials, credentials.Succeeding(nil))
	p := &Policy{src: src}
	o.Credentials = src.credentials
	if src.isProven {
		o.VM.LoadBudget = provenFactor * vm.DefaultLoadBudget
	}
	o.Folder = beside.Saved(src.path, src.files)
	o.Following.Values = src.followed
	if full != nil {
		o.Folder.Vet(trust.Opened)
		o.Full = func(why error) { full(p, why) }
	}
	var err error
	if p.Policy, err = luaapi.Load(ctx, src.path, src.text, o); err != nil {
		return nil, err
	}
	p.src.files, p.loadedAt = o.Folder.Contents(), time.Now()
	p.src.followed = p.Followed()
	return p, nil
}

// CredentialFiles returns the files with passwords, tokens, keys and certificates that the policy declares. They
// are known only if this package has loaded it.
func (p *Policy) CredentialFiles() []credentials.File {
	if p.src.credentials == nil {
		return nil
	}
	return p.src.credentials.Files()
}

// isCurrent reports whether neither the policy's file, nor any file or value that it read, has changed.
func (p *Policy) isCurrent(now source) bool {
	if p.src.sum != now.sum || !p.src.followed.Current(now.followed) {
		return false
	}
	if now.files != nil {
		return maps.EqualFunc(p.src.files, now.files, bytes.Equal)
	}
	return !slices.ContainsFunc(p.Files(), beside.File.Changed)
}
