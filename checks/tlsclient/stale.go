package tlsclient

import (
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"

	"luavs/internal/textfmt"
)

// Declare adds the files of a declaration to those that [Cache.Stale] examines. It ignores settings with
// invalid files, because opening their client reports that.
func (c *Cache) Declare(set TLSSettings) {
	if set.Files == (Files{}) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, known := c.declared[set.Files]; known {
		return
	}
	s, err := openSources(set)
	if err != nil {
		return
	}
	if c.declared == nil {
		c.declared = map[Files]sources{}
	}
	c.declared[set.Files] = s
}

// IsDeclared reports whether [Cache.Declare] has added the files.
func (c *Cache) IsDeclared(files Files) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, known := c.declared[files]
	return known
}

// Retract undoes [Cache.Declare].
func (c *Cache) Retract(files Files) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.declared, files)
}

// Stale reads the files that were declared or used, and describes those that clients cannot use now, each
// in one line. It may repeat a line.
func (c *Cache) Stale() (problems []string) {
	for files, s := range c.followed() {
		if s.roots != nil {
			if _, err := s.roots.Current(); err != nil {
				problems = append(problems, describeStale(err, files.RootCAs))
			}
		}
		if s.own != nil {
			if _, err := s.own.Current(); err != nil {
				problems = append(problems, describeStale(err, files.Certificate, files.Key))
			}
		}
	}
	return problems
}

// OwnCertificates returns the client certificates that were declared or used and are in files, by their paths.
func (c *Cache) OwnCertificates() map[string]*x509.Certificate {
	all := map[string]*x509.Certificate{}
	for files, s := range c.followed() {
		if s.own == nil || files.Certificate == "" {
			continue
		}
		if pair, _ := s.own.Current(); pair.Leaf != nil { // Stale reports files that cannot be used
			all[files.Certificate] = pair.Leaf
		}
	}
	return all
}

// followed returns a copy of the sources, so that no client waits for the cache while files are read.
func (c *Cache) followed() map[Files]sources {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := map[Files]sources{}
	for key, s := range c.all {
		all[key.files] = s
	}
	maps.Copy(all, c.declared)
	return all
}

func describeStale(err error, paths ...string) string {
	paths = slices.DeleteFunc(paths, func(path string) bool { return path == "" })
	return fmt.Sprintf("%s: %s", strings.Join(slices.Compact(paths), " and "), textfmt.OneLine(err.Error()))
}
