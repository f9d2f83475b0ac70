//go:build kernel

package e2e

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// startNginx starts nginx on a host, which replies with the name of the host. It is a single process of its own, so that
// signals can stop it. The caller must end it.
func (l *lab) startNginx(name string) *exec.Cmd {
	l.t.Helper()
	dir := filepath.Join(l.dir, "nginx") // which nginx gives away to its user
	if err := os.MkdirAll(dir, 0o755); err != nil {
		l.t.Fatal(err)
	}
	conf := filepath.Join(dir, name+".conf")
	text := fmt.Sprintf(`daemon off; master_process off; pid %[1]s/%[2]s.pid; error_log stderr;
events {}
http { access_log off; client_body_temp_path %[1]s; proxy_temp_path %[1]s; fastcgi_temp_path %[1]s; uwsgi_temp_path %[1]s; scgi_temp_path %[1]s;
server { listen 80; listen [::]:80; location / { return 200 "%[2]s\n"; } } }`, dir, name)
	if err := os.WriteFile(conf, []byte(text), 0o644); err != nil {
		l.t.Fatal(err)
	}
	cmd := exec.Command("ip", "netns", "exec", name, "/usr/sbin/nginx", "-p", dir, "-c", conf)
	cmd.Stderr = l.t.Output()
	if err := cmd.Start(); err != nil {
		l.t.Fatalf("nginx (apt-get install nginx-light): %v", err)
	}
	return cmd
}

// start starts nginx on a host, and waits until it is ready.
func (c *chaos) start(name string) {
	c.t.Helper()
	c.nginx[name] = c.startNginx(name)
	c.t.Cleanup(func() { c.stop(name) })
	eventually(c.t, name+" serves", func() bool {
		conn, err := net.DialTimeout("tcp", ipOf(name)+":80", time.Second)
		if err == nil {
			conn.Close()
		}
		return err == nil
	})
}

// stop ends the nginx of a host.
func (c *chaos) stop(name string) {
	if cmd := c.nginx[name]; cmd != nil {
		cmd.Process.Kill()
		cmd.Wait()
		delete(c.nginx, name)
	}
}
