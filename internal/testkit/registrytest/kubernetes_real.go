package registrytest

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

const rbacPath = "/apis/rbac.authorization.k8s.io/v1"

// certificates are the files of an API server on loopback.
type certificates struct {
	roots, cert, key string
	pool             *x509.CertPool
}

func newCertificates(t testing.TB) certificates {
	dir, authority := t.TempDir(), checktest.NewAuthority(t)
	template := checktest.CertificateFor("127.0.0.1", authority.Cert.NotBefore, authority.Cert.NotAfter)
	pair := authority.Issue(t, dir, "server", template, false)
	c := certificates{roots: filepath.Join(dir, "ca.crt"), cert: pair + ".crt", key: pair + ".key", pool: x509.NewCertPool()}
	checktest.Write(t, c.roots, authority.Certificate())
	c.pool.AddCert(authority.Cert)
	return c
}

// realCluster is an API server with RBAC, and its etcd. Nothing else of Kubernetes runs.
type realCluster struct {
	t                    testing.TB
	etcd, server         *process
	etcdLine, serverLine string
}

func startCluster(t testing.TB, program string, files certificates) *realCluster {
	c := &realCluster{t: t, etcd: newProcess(t, "http", "", &http.Transport{})}
	c.server = newProcess(t, "https", adminToken, &http.Transport{TLSClientConfig: &tls.Config{RootCAs: files.pool}})
	c.server.Write("tokens.csv", adminToken+",admin,1,system:masters\n"+Token+",luavs,2\n")
	c.etcdLine = fmt.Sprintf("/usr/bin/etcd --data-dir DIR/data --listen-client-urls http://ADDR --advertise-client-urls http://ADDR"+
		" --listen-peer-urls http://%v", servertest.Port(t))
	// The advertised address must not be of loopback. Nothing connects to it.
	c.serverLine = fmt.Sprintf("%s --etcd-servers http://%v --bind-address 127.0.0.1 --secure-port PORT --advertise-address 192.0.2.1"+
		" --endpoint-reconciler-type none --service-cluster-ip-range 10.96.0.0/16 --authorization-mode RBAC --token-auth-file DIR/tokens.csv"+
		" --tls-cert-file %s --tls-private-key-file %s --service-account-issuer https://ADDR"+
		" --service-account-key-file %[3]s --service-account-signing-key-file %[4]s",
		program, c.etcd.Addr, files.cert, files.key)
	c.restartEmpty()
	return c
}

func (c *realCluster) restartEmpty() {
	c.server.kill()
	c.etcd.kill()
	if err := os.RemoveAll(c.etcd.Path("data")); err != nil {
		c.t.Fatal(err)
	}
	c.etcd.run(c.etcdLine)
	c.etcd.must(http.MethodGet, "/health", nil)
	c.restartServer()
	c.applyRBAC("ClusterRole", "/clusterroles", Object{"rules": []Object{{
		"verbs": []string{"list", "watch"}, "apiGroups": []string{"", "discovery.k8s.io"},
		"resources": []string{"nodes", "services", "endpointslices"},
	}}})
}

// restartServer starts the API server. That gives up if its own start takes half a minute, as it may on a
// busy machine, so it is started again until the time is up.
func (c *realCluster) restartServer() {
	c.server.run(c.serverLine)
	err := servertest.Poll(servertest.Patience, nil, func() error {
		status, text, err := c.server.send(adminToken, http.MethodGet, "/readyz", nil)
		if c.server.hasEnded() {
			c.server.run(c.serverLine)
		}
		if err == nil && status != http.StatusOK {
			return fmt.Errorf("the API server is not ready: %s", text)
		}
		return err
	})
	c.server.check(err)
	c.server.must(http.MethodGet, slicesPath, nil) // the status is 429 until the cache is filled, for which readyz does not wait
}

func (c *realCluster) apply(path string, o Object) {
	c.server.must(http.MethodPatch, path+"?fieldManager=test&force=true", o)
}

func (c *realCluster) applyRBAC(kind, collection string, o Object) {
	o["apiVersion"], o["kind"], o["metadata"] = "rbac.authorization.k8s.io/v1", kind, Object{"name": "luavs"}
	c.apply(rbacPath+collection+"/luavs", o)
}

func (c *realCluster) acceptToken(accept bool) {
	user := "nobody"
	if accept {
		user = "luavs"
	}
	c.applyRBAC("ClusterRoleBinding", "/clusterrolebindings", Object{
		"roleRef":  Object{"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "luavs"},
		"subjects": []Object{{"kind": "User", "name": user}},
	})
	c.server.awaitToken(slicesPath, accept)
}

// compact also restarts the API server, whose cache has a history of its own.
func (c *realCluster) compact() {
	c.server.kill()
	var put struct{ Header struct{ Revision string } }
	for range 2 { // a watch may resume one revision before the compaction
		reply := c.etcd.must(http.MethodPost, "/v3/kv/put", Object{"key": []byte("compaction")})
		if err := json.Unmarshal(reply, &put); err != nil {
			c.t.Fatal(err)
		}
	}
	revision, err := strconv.Atoi(put.Header.Revision)
	if err != nil {
		c.t.Fatal(err)
	}
	c.etcd.must(http.MethodPost, "/v3/kv/compaction", Object{"revision": revision})
	c.restartServer()
}
