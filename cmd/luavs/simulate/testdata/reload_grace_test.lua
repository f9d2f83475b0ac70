local function edit(t) t:edit("old code", "new code") end
local function reload(t) t:reload() end
local function restart(t) t:restart() end
local function drop_option(t) t:edit('reload_grace = "5m"', "") end
local function end_grace(t) t:edit('"5m"', "0") end

for _, case in ipairs {
  { "a run finishes with its old code after an edit", edit, takes = "4m", want = "old code" },
  { "a run finishes after a reload", reload, takes = "4m", want = "old code" },
  { "a run ends with the grace", reload, takes = "6m" },
  { "a version without the option lets a run finish", drop_option, takes = "10s", want = "old code" },
  { "a version without any grace cancels a run", end_grace, takes = "10s" },
  { "a restart waits for a short run", restart, takes = "50s", want = "old code" },
  { "a restart waits a minute at most", restart, takes = "70s" },
} do
  local title, interrupt = case[1], case[2]
  test(title, function(t)
    t:store("takes", case.takes)
    t:load "reload_grace.lua"
    t:run("backup", { wait = false })
    interrupt(t)
    t:wait "10m"
    assert(t:stored "finished by" == case.want)
    if case.want then t:expect_no_problem "job-failed" else t:expect_problem "job-failed" end
  end)
end
