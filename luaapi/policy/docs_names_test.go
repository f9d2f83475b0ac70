package policy_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/doctest"
	"luavs/luaapi/lib"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/joblib"
	"luavs/luaapi/policy"
)

// These tests compare the Lua names in the manual with those that a policy can use, in both directions.

func TestTheReferenceNamesEveryGlobalAndFunction(t *testing.T) {
	overviews := []string{"reference/lua.md", "reference/checks.md", "reference/policies.md"}
	var text string
	for _, page := range overviews {
		text += doctest.Page(t, page)
	}

	for _, name := range registered(t) {
		// The overviews list each check and each policy. For any other module, it is enough that they name the module.
		module, _, _ := strings.Cut(name, ".")
		needsOwnEntry := module == "check" || module == "policy"
		isCoveredByModule := !needsOwnEntry && strings.Contains(text, "`"+module+"`")

		if !isCoveredByModule && !strings.Contains(text, name) {
			t.Errorf("%s is not documented, want it in one of %v", name, overviews)
		}
	}
}

func TestTheReferenceNamesEveryFieldAndMethod(t *testing.T) {
	objects := policy.NewObjects()
	membersByPage := map[string][]string{
		"reference/events.md": classNames(objects.Events()),
		"reference/policy-functions.md": slices.Concat(
			classNames(objects.Services()),
			classNames(objects.Servers()),
			viewNames(policy.CheckState{}),
		),
	}

	for page, members := range membersByPage {
		text := doctest.Page(t, page)
		for _, member := range members {
			// A page may write the name alone or after its object, as in `state`, `rs.state` and `rs:drain()`.
			mention := regexp.MustCompile("`[a-z]*[.:]?" + member + `\b`)

			if !mention.MatchString(text) {
				t.Errorf("%s is not documented, want it in docs/%s", member, page)
			}
		}
	}
}

// knownNames returns the set of globals and module members that a policy can use, such as "on", "http" and "http.get".
// It includes those of standard Lua.
func knownNames(t *testing.T) map[string]bool {
	t.Helper()
	// json.null is added here because registered lists only the functions of a module.
	names := map[string]bool{"json.null": true}
	for _, name := range lib.Names() {
		names[name] = true
	}
	for _, name := range registered(t) {
		module, _, _ := strings.Cut(name, ".")
		names[module] = true
		names[name] = true
	}

	standardGlobals := vm.New(vm.Options{}).State().G.Global
	standardGlobals.ForEach(func(global, value lua.LValue) {
		names[global.String()] = true
		if module, ok := value.(*lua.LTable); ok {
			module.ForEach(func(member, _ lua.LValue) { names[global.String()+"."+member.String()] = true })
		}
	})
	return names
}

// qualifiedName matches code in Markdown that begins with a name such as `http.get` or `rs:drain`. Its groups are the
// two parts of the name and the separator between them.
var qualifiedName = regexp.MustCompile("`([a-z_]+)([.:])([a-z_]+)[({ `]")

func TestEveryFunctionAndFieldThatTheManualNamesExists(t *testing.T) {
	known := knownNames(t)
	objects := policy.NewObjects()
	// The manual always uses these variables for objects.
	membersByVariable := map[string][]string{
		"vs":  classNames(objects.Services()),
		"rs":  classNames(objects.Servers()),
		"ev":  classNames(objects.Events()),
		"job": classNames(joblib.JobClass()),
	}
	// The manual names the first two to say that they are missing, and the others are files.
	exceptions := []string{"os.execute", "string.pack", "keepalived.conf", "policy.lua"}
	// This table lists further functions of standard Lua that are missing.
	differences := doctest.Snippet(t, "reference/lua.md", "lua-differences")

	mentions := 0
	for _, page := range doctest.Pages() {
		text := strings.Replace(doctest.Page(t, page), differences, "", 1)
		for _, match := range qualifiedName.FindAllStringSubmatch(text, -1) {
			mentions++
			qualifier := match[1]
			separator := match[2]
			member := match[3]
			name := qualifier + separator + member
			members, isObject := membersByVariable[qualifier]
			isModule := !isObject && separator == "." && known[qualifier]
			isAllowed := known[name] || slices.Contains(exceptions, name)

			if isObject && !slices.Contains(members, member) {
				t.Errorf("docs/%s names %s, but there is no such field or method", page, name)
			}
			if isModule && !isAllowed {
				t.Errorf("docs/%s names %s, but there is no such function", page, name)
			}
		}
	}
	if mentions == 0 {
		t.Error("qualifiedName matches nothing in the manual, want some names to compare")
	}
}

func TestTheReferenceNamesEveryFieldOfACheck(t *testing.T) {
	// The fields for databases are in the last part of their how-to page, whose recipes must not count.
	_, reference, _ := strings.Cut(doctest.Page(t, "how-to/databases.md"), "\n## Database checks\n")
	reference += doctest.Page(t, "reference/permissions.md")
	for _, page := range doctest.Pages() {
		if strings.HasPrefix(page, "reference/check") {
			reference += doctest.Page(t, page)
		}
	}
	stubs := parseStubTypes(stubText(t))

	for function, tableType := range stubs.lastParameters {
		if !strings.HasPrefix(function, "check.") {
			continue
		}
		for field := range stubs.fieldsOf(tableType) {
			// A page may write the name alone or with a value, as in `tls` and `tls = true`.
			isNamed := strings.Contains(reference, "`"+field+"`") || strings.Contains(reference, "`"+field+" =")

			if !isNamed {
				t.Errorf("the field %s of %s is not documented, want it in the table of that check", field, function)
			}
		}
	}
}
