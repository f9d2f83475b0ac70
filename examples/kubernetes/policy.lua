-- Sends clients directly to the pods of a Kubernetes Service. A terminating pod is drained.
-- If the API fails, LuaVS keeps its last list.
--
-- Apply rbac.yaml, put the account's token and the cluster's ca.crt in /etc/luavs/kubernetes, and
-- start the daemon with --allow-files=/etc/luavs/kubernetes. The director needs a route to the pods.
virtual_server "10.0.0.1:80" {
  name = "web",
  check = check.http { path = "/healthz" },
  drain = "1m",
  servers_from = source.kubernetes {
    service = "default/web",
    port = "http",
    allow_empty = true, -- if the Service is deleted, other pods get its addresses
    server = { "https://192.168.0.11:6443", "https://192.168.0.12:6443" },
    roots = "/etc/luavs/kubernetes/ca.crt",
    bearer_file = "/etc/luavs/kubernetes/token",
  },
}
