-- Service discovery from etcd, with one key for each server, in the format of conftool:
--
--   etcdctl put /pools/web/web1.example.org '{"pooled": "yes", "weight": 10}'
--
-- A server that is not pooled is checked but drained, and an inactive one is not listed.
-- If etcd fails, LuaVS keeps its last list.
local states = { yes = "active", no = "drain" }

local function decode(host, value)
  local server, reason = json.decode(value)
  if not server then return nil, reason end
  if server.pooled == "inactive" then return nil end
  if not states[server.pooled] then return nil, "pooled must be yes, no or inactive" end
  return { host, weight = server.weight, state = states[server.pooled] }
end

virtual_server "10.0.0.1:80" {
  name = "web",
  scheduler = "wrr",
  check = check.http { path = "/healthz" },
  drain = "2m",
  servers_from = source.etcd {
    etcd = { "https://10.0.0.5:2379", "https://10.0.0.6:2379", "https://10.0.0.7:2379" },
    user = "luavs", password = "change me",
    prefix = "/pools/web/",
    decode = decode,
  },
}
