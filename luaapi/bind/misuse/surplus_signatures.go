package misuse

import (
	"cmp"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
)

// Signatures has the number of parameters of each function that does not take any number of them.
type Signatures map[signatureKey]int

// A signatureKey names a function. Its owner is the module or the class, and is empty for a global function.
type signatureKey struct {
	owner, name string
	isMethod    bool
}

// classesInMessages has the classes that the definitions call by another word than messages do.
var classesInMessages = map[string]string{
	"result": "http result", "stream": "http stream",
	"TestServer": "server", "TestTrack": "track", "TestMock": "mock", "TestDirector": "director", "TestConnection": "connection",
}

// methodKey ignores case and spaces in the class, which is "RealServer" in the definitions and "real server" in messages.
func methodKey(class, name string) signatureKey {
	return signatureKey{owner: strings.ToLower(strings.ReplaceAll(class, " ", "")), name: name, isMethod: true}
}

// Read adds the functions of a file of editor definitions, such as "function http.get(url, options) end".
func (s Signatures) Read(definitions string) {
	for line := range strings.Lines(definitions) {
		declaration, isFunction := strings.CutPrefix(line, "function ")
		if !isFunction {
			continue
		}
		name, rest, _ := strings.Cut(declaration, "(")
		parameters, _, _ := strings.Cut(rest, ")")
		if !strings.HasSuffix(parameters, "...") {
			s[keyOf(name)] = len(strings.Fields(parameters))
		}
	}
}

// keyOf returns the key for a name such as "on", "http.get" or "RealServer:drain".
func keyOf(name string) signatureKey {
	if class, method, isMethod := strings.Cut(name, ":"); isMethod {
		return methodKey(cmp.Or(classesInMessages[class], class), method)
	}
	if module, field, inModule := strings.Cut(name, "."); inModule {
		return signatureKey{owner: module, name: field}
	}
	return signatureKey{name: name}
}

// isCalledByName reports whether the running call names the function. Under another name it may be a callback, as in
// map(list, url.escape), whose caller cannot know how many arguments it takes.
func (k signatureKey) isCalledByName(L *lua.LState) bool { return args.CalledName(L) == k.name }

// String returns the name of the function in a message.
func (k signatureKey) String() string {
	if k.owner == "" || k.isMethod {
		return k.name
	}
	return k.owner + "." + k.name
}
