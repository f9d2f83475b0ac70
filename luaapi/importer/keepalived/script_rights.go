package keepalived

import (
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strings"
)

// usualScriptUser runs the scripts that name no user, if it exists.
const usualScriptUser = "keepalived_script"

// isUserName reports whether a word can name a user. The director may have users that this machine lacks.
var isUserName = regexp.MustCompile(`^[\pL\d_][\pL\d_.@\\ -]*\$?$`).MatchString

// programDirs are where LuaVS looks for a program without a directory, in order.
var programDirs = []string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"}

// unconfined are the settings with which the shipped unit gives scripts the rights that they had under keepalived.
var unconfined = []string{
	"User=root", "Group=root", "CapabilityBoundingSet=~", "NoNewPrivileges=no", "RestrictSUIDSGID=no", "KillMode=process",
	"ProtectSystem=no", "ProtectHome=no", "PrivateTmp=no", "PrivateDevices=no", "ReadWritePaths=",
	"ProtectKernelTunables=no", "ProtectKernelModules=no", "ProtectKernelLogs=no", "ProtectClock=no", "ProtectHostname=no",
	"ProtectControlGroups=no", "RestrictNamespaces=no", "SystemCallFilter=",
}

// scriptUser returns the user of the scripts that name none. With enable_script_security, keepalived does not
// fall back to root.
func (c *converter) scriptUser() string {
	global := c.section("global_defs", "")
	if name := global.line("script_user").value(1); name != "" {
		return name
	}
	if _, err := user.Lookup(usualScriptUser); err == nil || global.line("enable_script_security").text != "" {
		return usualScriptUser
	}
	return "root"
}

// allow lets the policy run a command.
func (c *converter) allow(command []string) {
	for _, dir := range dirsOf(command[0]) {
		c.p.Needs.Programs(dir)
	}
}

// dirsOf returns the directory of a program, or all that may have it if this machine does not tell.
func dirsOf(program string) []string {
	if filepath.IsAbs(program) {
		return []string{filepath.Dir(program)}
	}
	for _, dir := range programDirs {
		if _, err := exec.LookPath(filepath.Join(dir, program)); err == nil {
			return []string{dir}
		}
	}
	return programDirs
}

// adviseScripts says what scripts need beside the flags.
func (c *converter) adviseScripts() {
	if !c.p.Needs.RunsPrograms() {
		return
	}
	say := c.p.Advise
	if c.section("global_defs", "").line("script_user").text == "" {
		say("scripts run as %s; keepalived takes %s if the director has that user, and else root or, with enable_script_security, runs none",
			c.scriptUser(), usualScriptUser)
	}
	say("scripts do not inherit the daemon's environment, as they did under keepalived: they get a standard PATH and LANG=C; " +
		"if one reads another variable, such as HOME or one of keepalived's unit, set it in the script")
	say("each script needs a #! line, and only root may be able to change one that runs as root; one that stops keepalived must run luavs yield instead")
	say("the systemd unit lets no script change its user, write files or control services; to allow that, run: "+
		`mkdir -p %[1]s && printf '%%s\n' '[Service]' %[2]s >%[1]s/scripts.conf && systemctl daemon-reload`,
		"/etc/systemd/system/luavs.service.d", "'"+strings.Join(unconfined, "' '")+"'")
}
