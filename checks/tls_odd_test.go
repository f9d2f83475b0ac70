package checks

import (
	"bufio"
	"io"
	"os/exec"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/checks/checktest"
	"luavs/checks/httpcheck"
	"luavs/checks/servertest"
	"luavs/checks/tlsclient"
)

func selfSigned(t *testing.T, s *servertest.Server, options string) {
	t.Helper()
	request := s.Command("openssl", "/usr/bin/openssl req -x509 -nodes -subj /CN=box -keyout key.pem -out cert.pem "+options)
	if out, err := request.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

func TestOddCertificates(t *testing.T) {
	servertest.Installed(t, "openssl")
	for options, verified := range map[string]check.Outcome{"-newkey rsa:1024 -set_serial -5": check.Pass, "-newkey rsa:768": check.Fail} {
		t.Run(options, func(t *testing.T) {
			s := servertest.New(t, servertest.Nobody)
			selfSigned(t, s, options+" -addext subjectAltName=DNS:box")
			s.Start("openssl", "/usr/bin/openssl s_server -www -accept ADDR -cert cert.pem -key key.pem -cipher ALL:@SECLEVEL=0", s.Listening)
			roots := tlsclient.Files{RootCAs: s.Path("cert.pem")}
			for _, tt := range []struct {
				set  tlsclient.TLSSettings
				want check.Outcome
			}{
				{tlsclient.TLSSettings{InsecureSkipVerify: true}, check.Pass},
				{tlsclient.TLSSettings{Files: roots, ServerName: "box"}, verified},
				{tlsclient.TLSSettings{Files: roots, SkipName: true}, verified},
			} {
				c := checktest.Made(t, httpcheck.NewHTTP, httpcheck.HTTP{TLS: true, TLSSettings: tt.set})
				if got := checktest.Ask(t, c, s.Addr, checktest.Long); got.Outcome != tt.want {
					t.Errorf("%v: got %+v, want %v", c, got, tt.want)
				}
			}
		})
	}
}

func TestServerMayRenegotiate(t *testing.T) {
	servertest.Installed(t, "openssl")
	s := servertest.New(t, servertest.Nobody)
	selfSigned(t, s, "-newkey rsa:2048")
	server := exec.CommandContext(t.Context(), "/usr/bin/openssl", "s_server", "-tls1_2", "-state", "-accept", s.Addr.String(),
		"-cert", s.Path("cert.pem"), "-key", s.Path("key.pem"))
	input, _ := server.StdinPipe()
	output, _ := server.StdoutPipe()
	server.Stderr = server.Stdout
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Wait() })
	lines := bufio.NewScanner(output)
	await := func(text string) {
		for lines.Scan() && !strings.Contains(lines.Text(), text) {
		}
	}
	await("ACCEPT")
	go func() {
		await("GET /")
		io.WriteString(input, "r\n") // the command to renegotiate
		await("write finished")
		io.WriteString(input, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
	}()
	c := checktest.Made(t, httpcheck.NewHTTP, httpcheck.HTTP{TLS: true, TLSSettings: tlsclient.TLSSettings{InsecureSkipVerify: true}})
	checktest.ExpectBut(t, checktest.Ask(t, c, s.Addr, checktest.Long), checktest.Pass)
}
