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

// start starts nginx on a host, which replies with the name of the host, and waits until it is ready. It is
// a process of its own, so that it can be stopped by signals.
func (c *chaos) start(name string) {
	c.t.Helper()
	dir := filepath.Join(c.dir, "nginx") // which nginx gives away to its user
	if err := os.MkdirAll(dir, 0o755); err != nil {
		c.t.Fatal(err)
	}
	conf := filepath.Join(dir, name+".conf")
	text := fmt.Sprintf(`daemon off; master_process off; pid %[1]s/%[2]s.pid; error_log stderr;
events {}
http { access_log off; client_body_temp_path %[1]s; proxy_temp_path %[1]s; fastcgi_temp_path %[1]s; uwsgi_temp_path %[1]s; scgi_temp_path %[1]s;
server { listen 80; listen [::]:80; location / { return 200 "%[2]s\n"; } } }`, dir, name)
	if err := os.WriteFile(conf, []byte(text), 0o644); err != nil {
		c.t.Fatal(err)
	}
	cmd := exec.Command("ip", "netns", "exec", name, "/usr/sbin/nginx", "-p", dir, "-c", conf)
	cmd.Stderr = c.t.Output()
	if err := cmd.Start(); err != nil {
		c.t.Fatalf("nginx (apt-get install nginx-light): %v", err)
	}
	c.nginx[name] = cmd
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
