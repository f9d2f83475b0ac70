-- Four ways to take a server out of rotation without luavs drain or
-- luavs maintenance.
--
--   the server's own agent    drain, maint, 50%, ready (HAProxy's agent-check)
--   a file on the director    echo "new disk" > /etc/luavs/maintenance/web1
--   a report                  luavs report web3 pass --weight 50%
--   a weekly window           web2, on Sundays from 02:00 to 04:00
--
-- A server that is down or in maintenance loses its connections, so that clients with
-- keep-alive move too. To let them finish first, make the agent respond with drain.

local healthy = check.http { path = "/healthz", host = "www.example.org" }

-- Creating a file takes effect immediately. Name it after the server's name, IP, or
-- IP and port.
local maintenance = check.file { folder = "/etc/luavs/maintenance", want = "absent" }

-- The agent's last response stays in effect, even while the agent is unreachable.
local agent = check.agent { port = 9707, every = "5s" }

-- web3 sends a heartbeat report every 10 seconds from a timer. It is marked down
-- after 30 seconds without one.
local reports = check.ttl { ttl = "30s" }

-- A window follows the clock, so no restart or reload can leave web2 in maintenance.
window { name = "backup", cron = "0 2 * * 0", duration = "2h", maintenance = { "web2" } }

virtual_server "10.0.0.1:80" {
  name      = "www",
  scheduler = "wrr",
  check     = { healthy, maintenance, agent },
  real_server "192.168.0.1:80" { name = "web1", weight = 100 },
  real_server "192.168.0.2:80" { name = "web2", weight = 100 },
  real_server "192.168.0.3:80" { name = "web3", weight = 100, check = { healthy, maintenance, reports } },
  policy = policy.standard { sorry_server = "192.168.0.9:80" },
}
