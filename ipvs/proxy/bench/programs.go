package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// The ports of the servers, which all programs forward to.
const (
	webPort  = 7000 // one request, one answer of the size that it asks for
	echoPort = 7001 // UDP
)

// A proxy is a running program that forwards port TCP to the web server, and port UDP to the other one.
type proxy struct {
	name     string
	process  *exec.Cmd
	tcp, udp string // addresses; udp is empty if it cannot do that
}

// splices is the name of HAProxy with other settings, for downloads.
const splices = "splice"

// direct is the address of the web server itself.
var direct = fmt.Sprintf("127.0.0.1:%d", webPort)

// haproxyConfig has the port, and more settings.
const haproxyConfig = `global
  nbthread 2
  maxconn 4000
  %[2]s
defaults
  mode tcp
  timeout connect 5s
  timeout client 1m
  timeout server 1m
  %[3]s
listen web
  bind 127.0.0.1:%[1]d
  server web 127.0.0.1:%[4]d
`

func startProxies(dir string, versions []string, alone bool) ([]proxy, error) {
	files := map[string]string{
		"haproxy.cfg": fmt.Sprintf(haproxyConfig, 7100, "", "", webPort),
		"splice.cfg":  fmt.Sprintf(haproxyConfig, 7400, "tune.pipesize 1048576", "option splice-response", webPort),
		"nginx.conf": fmt.Sprintf(`daemon off; worker_processes 2; pid %[1]s/nginx.pid; error_log %[1]s/error.log crit;
worker_rlimit_nofile 40000; load_module /usr/lib/nginx/modules/ngx_stream_module.so;
events { worker_connections 16000; }
stream {
  server { listen 127.0.0.1:7200 backlog=4096; proxy_pass 127.0.0.1:%[2]d; }
  server { listen 127.0.0.1:7201 udp reuseport; proxy_pass 127.0.0.1:%[3]d; }
}
`, dir, webPort, echoPort),
	}
	var luavs []proxy
	for i, version := range versions {
		p, name := proxy{name: version, tcp: fmt.Sprintf("127.0.0.1:%d", 7300+i), udp: fmt.Sprintf("127.0.0.1:%d", 7350+i)}, fmt.Sprint("luavs", i)
		program, logs := strings.CutSuffix(version, "+log")
		field, level := "", "warn"
		if logs {
			field, level = "log_connections = true,", "info"
		}
		files[name+".lua"] = fmt.Sprintf(`virtual_server %q { %s real_server "127.0.0.1:%d" }
virtual_server %q { %[2]s protocol = "udp", real_server "127.0.0.1:%[5]d" }
`, p.tcp, field, webPort, p.udp, echoPort)
		at := filepath.Join(dir, name)
		p.process = exec.Command(program, "run", "--dataplane", "proxy", "--state", "none", "--log-level", level, "--listen", at+".sock", at+".lua")
		if logs {
			log, err := os.Create(at + ".log")
			if err != nil {
				return nil, err
			}
			defer log.Close()
			p.process.Stderr = log
		}
		luavs = append(luavs, p)
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			return nil, err
		}
	}
	all := []proxy{
		{"haproxy", exec.Command("haproxy", "-db", "-f", dir+"/haproxy.cfg"), "127.0.0.1:7100", ""},
		{"nginx", exec.Command("nginx", "-e", dir+"/error.log", "-c", dir+"/nginx.conf"), "127.0.0.1:7200", "127.0.0.1:7201"},
		{splices, exec.Command("haproxy", "-db", "-f", dir+"/splice.cfg"), "127.0.0.1:7400", ""},
	}
	if alone {
		all = nil
	}
	all = append(all, luavs...)
	for i, p := range all {
		if p.process.Stderr == nil {
			p.process.Stderr = os.Stderr
		}
		if err := p.process.Start(); err != nil {
			return all[:i], err
		}
		if err := await(p.tcp); err != nil {
			return all[:i+1], fmt.Errorf("%s: %w (nginx needs its module stream, in Debian libnginx-mod-stream)", p.name, err)
		}
	}
	return all, nil
}

func stop(all []proxy) {
	for _, p := range all {
		p.process.Process.Signal(syscall.SIGTERM) // started in the background, they ignore SIGINT
		p.process.Wait()
	}
}

// await waits until a request to an address is answered.
func await(addr string) (err error) {
	for end := time.Now().Add(10 * time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		_, err = request(addr, 1)
		if err == nil {
			return nil
		}
	}
	return err
}

// processes returns the ids of a program and its workers.
func (p proxy) processes() []int {
	pid := p.process.Process.Pid
	all := []int{pid}
	children, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", pid, pid))
	for _, word := range strings.Fields(string(children)) {
		if child, err := strconv.Atoi(word); err == nil {
			all = append(all, child)
		}
	}
	return all
}

// cpu returns the processor time that a program has used, user and system.
func (p proxy) cpu() (total time.Duration) {
	for _, pid := range p.processes() {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
		for _, file := range threads {
			text, _ := os.ReadFile(file)
			first, _, _ := strings.Cut(string(text), " ")
			ns, _ := strconv.Atoi(first)
			total += time.Duration(ns)
		}
	}
	return total
}

// memory returns how many bytes of memory a program has to itself.
func (p proxy) memory() (total float64) {
	for _, pid := range p.processes() {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		for line := range strings.Lines(string(text)) {
			if rest, ok := strings.CutPrefix(line, "RssAnon:"); ok {
				kB, _ := strconv.Atoi(strings.Fields(rest)[0])
				total += float64(kB) * 1024
			}
		}
	}
	return total
}

func startServers() error {
	web, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", webPort))
	echo, failed := net.ListenPacket("udp", fmt.Sprintf("127.0.0.1:%d", echoPort))
	if err := errors.Join(err, failed); err != nil {
		return err
	}
	go func() {
		for {
			c, err := web.Accept()
			if err != nil {
				return
			}
			go answer(c)
		}
	}()
	go func() {
		b := make([]byte, 2048)
		for {
			n, from, err := echo.ReadFrom(b)
			if err == nil {
				echo.WriteTo(b[:n], from)
			}
		}
	}()
	return nil
}
