-- Sends 5% of connections to a canary release, and removes the canary if its health
-- checks fail. To continue the rollout, raise its share and save the file. The
-- reload changes only weights.

local share = "5%"

local health = check.http { path = "/healthz", host = "www.example.org" }

virtual_server "10.0.0.1:80" {
  name      = "shop",
  check     = health,
  policy    = policy.canary {
    share = share,
    over  = policy.standard { sorry_server = "192.168.0.9:80", quorum = 200 },
  },

  real_server "192.168.0.1:80" { weight = 100 },
  real_server "192.168.0.2:80" { weight = 100 },
  real_server "192.168.0.3:80" { weight = 200 }, -- has twice the capacity
  real_server "192.168.0.4:80" { weight = 100, tags = { canary = true } },
}

-- The other servers mask a failed canary, so log it as an error.
on("down", function(ev)
  if ev.server.tags.canary then log.error("the canary is down", { reason = ev.reason }) end
end)
