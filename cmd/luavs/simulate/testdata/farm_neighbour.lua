-- A second file for farm.lua. Tests replace the comment in capitals.
on("stop", function() end)
--[[DECLARATIONS]]
