package cli

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"luavs/checks/credential"
	"luavs/cmd/luavs/api"
	"luavs/internal/files/textfile"
)

// The variables that lead commands to the API of a daemon. They are no flags, because all users of a machine
// can read arguments.
const (
	apiVariable   = "LUAVS_API"
	keyVariable   = "LUAVS_KEY"
	rootsVariable = "LUAVS_ROOTS"
	fileVariable  = "LUAVS_API_FILE" // a file with defaults for the others
)

// listenVariable names the default socket of the commands that talk to a daemon. The daemon itself ignores it.
const listenVariable = "LUAVS_LISTEN"

// localSocket returns the socket of the daemon on this machine, for a command without --listen.
func localSocket() string { return cmp.Or(os.Getenv(listenVariable), defaultSocket) }

// maxAPIFile limits the file of [fileVariable], in bytes.
const maxAPIFile = 64 << 10

// withClient returns the run function of a command whose first step is [newClient].
func withClient(socket *string, run func(*api.Client, []string, Env) error) func([]string, Env) error {
	return func(args []string, env Env) error {
		client, err := newClient(*socket)
		if err != nil {
			return err
		}
		return run(client, args, env)
	}
}

// newClient returns the client through which a command reaches the daemon. socket is the value of --listen,
// which takes precedence over the environment. There, the variables of the API take precedence over [listenVariable].
func newClient(socket string) (*api.Client, error) {
	if socket != "" {
		return api.NewClient(socket), nil
	}
	path := os.Getenv(fileVariable)
	file, err := readAPIFile(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", fileVariable, err)
	}
	setting := func(name string) string { return strings.TrimSpace(cmp.Or(os.Getenv(name), file[name])) }
	remote := api.Remote{URL: setting(apiVariable), Secret: setting(keyVariable)}
	switch {
	case remote == api.Remote{} && path == "":
		return api.NewClient(localSocket()), nil
	case remote.URL == "": // a command that was meant for another director must not reach this one
		return nil, fmt.Errorf("%s is not set; set it to the URL of the API, or use --listen %s", apiVariable, localSocket())
	case remote.Secret == "":
		return nil, fmt.Errorf("%s is not set; create a key on the director with luavs key create", keyVariable)
	}
	return newRemoteClient(remote, setting(rootsVariable))
}

func newRemoteClient(remote api.Remote, rootsFile string) (*api.Client, error) {
	if rootsFile != "" {
		roots, err := credential.NewRoots(credential.PEM{Path: rootsFile})
		if err != nil {
			return nil, fmt.Errorf("%s: %w", rootsVariable, err)
		}
		remote.Roots, _ = roots.Current() // they were valid a moment ago
	}
	client, err := api.NewRemoteClient(remote)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", apiVariable, err)
	}
	return client, nil
}

// readAPIFile returns the variables of a file with lines NAME=VALUE. No error shows its content.
func readAPIFile(path string) (map[string]string, error) {
	if path == "" {
		return nil, nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxAPIFile+1))
	if err != nil {
		return nil, err
	}
	if len(text) > maxAPIFile {
		return nil, fmt.Errorf("%s is larger than %d bytes", path, maxAPIFile)
	}
	return parseAPIFile(path, text)
}

// parseAPIFile returns the variables in the text of a file, which may have been saved on Windows.
func parseAPIFile(path string, raw []byte) (map[string]string, error) {
	text := textfile.Decode(raw)
	if err := textfile.Check(text); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	variables := map[string]string{}
	for i, line := range strings.Split(string(text), "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		name, value, _ := strings.Cut(line, "=")
		if !slices.Contains([]string{apiVariable, keyVariable, rootsVariable}, name) {
			return nil, fmt.Errorf("%s:%d: want %s=, %s= or %s= and a value", path, i+1, apiVariable, keyVariable, rootsVariable)
		}
		variables[name] = strings.Trim(value, `"'`)
	}
	return variables, nil
}
