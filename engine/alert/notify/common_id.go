package notify

import (
	"path/filepath"
	"strings"

	"luavs/engine/model/problem"
)

// commonID returns the ID that a problem has on all directors, even if they keep the policies in different directories.
// The policies are [model.ProblemList.Policies].
func commonID(key problem.Key, policies map[string]bool) problemID {
	// Only the path of a policy has a directory, which recurs in the positions of its functions.
	dir, _ := filepath.Split(key.Owner)
	if dir != "" && key.Name.Kind().Joint {
		key.Owner = distinctEnd(key.Owner, policies)
		key.Part = strings.ReplaceAll(key.Part, dir, "")
	}
	return idOf(key)
}

// distinctEnd returns the file name of a path, with as many directories as it takes to tell it from the other policies.
func distinctEnd(path string, policies map[string]bool) string {
	dir, end := filepath.Split(path)
	for other := range policies {
		// A file further down is told apart by its subdirectory, so the root, which may differ between directors, stays out.
		if strings.HasPrefix(other, dir) {
			continue
		}
		for end != path && strings.HasSuffix("/"+other, "/"+end) {
			rest := strings.TrimSuffix(path, "/"+end)
			end = path[strings.LastIndex(rest, "/")+1:]
		}
	}
	return end
}
