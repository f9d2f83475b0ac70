package cli

import (
	"fmt"
	"runtime"
	"runtime/debug"
)

func versionCommand() command {
	return command{
		name:    "version",
		summary: "Print the version",
		example: "luavs version",
		run: func(_ []string, env Env) error {
			fmt.Fprintf(env.Out, "luavs %s %s %s/%s\n", versionText(env.Version), runtime.Version(), runtime.GOOS, runtime.GOARCH)
			return nil
		},
	}
}

// versionText returns the version, with the commit if the build knows it.
func versionText(version string) string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, setting := range info.Settings {
			if setting.Key == "vcs.revision" && len(setting.Value) >= 12 {
				return version + " (" + setting.Value[:12] + ")"
			}
		}
	}
	return version
}
