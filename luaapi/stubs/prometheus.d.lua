---@meta
-- Definitions for the Lua language server: queries to Prometheus.

---@class prometheus
prometheus = {}

---@class luavs.prometheus.sample
---@field labels table<string, string>
---@field value number never NaN

---@class luavs.prometheus.options: luavs.http.options
---@field by? string a label; the result then maps its values to numbers

---Evaluates a PromQL expression at the current time. Without data, the result is empty.
---@param server string the base URL, such as "http://10.0.0.7:9090"
---@param expression string
---@param options? luavs.prometheus.options
---@return { [integer]: luavs.prometheus.sample, [string]: number }? result
---@return string? reason with a result, the warnings of Prometheus: the result may be partial
---@return string? cause
function prometheus.query(server, expression, options) end
