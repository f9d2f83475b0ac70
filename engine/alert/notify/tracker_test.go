package notify

import (
	"slices"
	"testing"
)

func TestAFileGoesByAsManyDirectoriesAsTellItApart(t *testing.T) {
	tests := []struct{ paths, want []string }{
		{[]string{"/etc/a/shop.lua", "/etc/b/blog.lua"}, []string{"shop.lua", "blog.lua"}},
		{[]string{"/etc/a/p.lua", "/etc/b/shop.lua"}, []string{"p.lua", "shop.lua"}},
		{[]string{"shop/p.lua", "blog/p.lua"}, []string{"shop/p.lua", "blog/p.lua"}},
		{[]string{"/etc/shop/p.lua", "/srv/blog/p.lua"}, []string{"shop/p.lua", "blog/p.lua"}},
		{[]string{"/etc/a/lb/p.lua", "/etc/b/lb/p.lua", "/etc/c/p.lua"}, []string{"a/lb/p.lua", "b/lb/p.lua", "c/p.lua"}},
		{[]string{"p.lua", "shop/p.lua"}, []string{"p.lua", "shop/p.lua"}},
		{[]string{"/etc/p.lua", "/etc/shop/p.lua"}, []string{"p.lua", "shop/p.lua"}},
		{[]string{"shop/p.lua", "/shop/p.lua"}, []string{"shop/p.lua", "/shop/p.lua"}},
	}
	for _, tt := range tests {
		policies := map[string]bool{}
		for _, path := range tt.paths {
			policies[path] = true
		}

		var got []string
		for _, path := range tt.paths {
			got = append(got, distinctEnd(path, policies))
		}

		if !slices.Equal(got, tt.want) {
			t.Errorf("%q: got %q, want %q", tt.paths, got, tt.want)
		}
	}
}
