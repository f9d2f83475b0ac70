package doctor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"luavs/checks/program"
	"luavs/cmd/luavs/doctor/firewall"
)

// operatorRunner runs programs as the operator's shell would.
func operatorRunner(ctx context.Context) firewall.Runner {
	return func(program string, args ...string) ([]byte, error) { return outputOf(ctx, program, args, nil, nil) }
}

// systemDirectories are where distributions install the programs of the firewall.
var systemDirectories = []string{"/usr/sbin", "/sbin", "/usr/bin", "/bin"}

// systemRunner runs programs for the daemon. They get its capabilities, so it ignores PATH, which may name a directory
// of another user. They do not get its environment, which may contain secrets.
func systemRunner(ctx context.Context) firewall.Runner {
	return func(binary string, args ...string) ([]byte, error) {
		for _, directory := range systemDirectories {
			path, err := exec.LookPath(filepath.Join(directory, binary))
			if err == nil {
				return outputOf(ctx, path, args, []string{}, program.InheritableCapabilities())
			}
		}
		return nil, fmt.Errorf("running %s: %w", binary, exec.ErrNotFound)
	}
}

// outputOf runs a program as the user of this process, and passes it some capabilities. A nil environment is that of
// this process.
func outputOf(ctx context.Context, program string, args, environment []string, capabilities []uintptr) ([]byte, error) {
	const (
		timeout   = 30 * time.Second
		maxOutput = 64 << 20
	)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = environment
	cmd.SysProcAttr = &syscall.SysProcAttr{AmbientCaps: capabilities}
	pipe, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { pipe.Close() })
	output, err := io.ReadAll(io.LimitReader(pipe, maxOutput))
	if len(output) == maxOutput {
		err = errors.New("its output is too long")
		cancel()
	}
	if err := errors.Join(err, cmd.Wait()); err != nil {
		return nil, fmt.Errorf("running %s: %w", program, err)
	}
	return output, nil
}
