package cli_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"luavs/internal/testkit/servertest"
)

func TestCommandsThroughTheAPI(t *testing.T) {
	address := servertest.Port(t)
	testscript.Run(t, testscript.Params{
		Dir: "testdata/remote",
		Setup: func(env *testscript.Env) error {
			env.Setenv("API", address.String())
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"until-status": func(ts *testscript.TestScript, _ bool, args []string) { untilStatus(ts, args[0], true) },
			"stdout-to": func(ts *testscript.TestScript, _ bool, args []string) {
				ts.Setenv(args[0], strings.TrimSpace(ts.ReadFile("stdout")))
			},
			"self-sign": func(ts *testscript.TestScript, _ bool, args []string) {
				writeSelfSigned(ts, args[0], address.Addr().AsSlice())
			},
		},
	})
}

// writeSelfSigned writes a new certificate for an address to NAME.crt, and its key to NAME.key.
func writeSelfSigned(ts *testscript.TestScript, name string, ip net.IP) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	ts.Check(err)
	template := &x509.Certificate{NotAfter: time.Now().AddDate(1, 0, 0), IPAddresses: []net.IP{ip}}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	ts.Check(err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	ts.Check(err)
	ts.Check(os.WriteFile(ts.MkAbs(name+".crt"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), 0o600))
	ts.Check(os.WriteFile(ts.MkAbs(name+".key"), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), 0o600))
}
