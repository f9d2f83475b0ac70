---@meta
-- Definitions for the Lua language server: notify, which tells people what is wrong.

notify = {}

---@alias luavs.Notifier fun(what: string|luavs.Event)

---@alias luavs.Severity "critical"|"warning"|"info"

---@class luavs.Alert
---@field kind "problem"|"resolved"|"note"|"test"
---@field name string the name of a problem, such as "server-down", or "removed", "note" or "test"
---@field key string the same from the start of a problem until it is resolved
---@field severity luavs.Severity
---@field service string may be empty
---@field server string may be empty
---@field director string empty for the servers of a cluster
---@field summary string one line

---@class luavs.Message
---@field kind "problem"|"resolved"|"note"|"test"
---@field subject string one line: the first, and the end of a critical problem
---@field text string
---@field host string the director
---@field policy string
---@field key string of the first alert
---@field severity luavs.Severity of the first alert
---@field service string of the first alert
---@field server string of the first alert
---@field alerts luavs.Alert[] the most urgent first

---@class luavs.NotifyFields
---@field [string] luavs.unknown_field
---@field name? string for luavs pause, which pauses all notifiers of the file with this name
---@field services? string|string[] only these virtual servers and monitors; by default those of this file and of the files without a notifier; {} for this file alone; "*" for all files
---@field min_severity? "warning"|"critical" report only problems that are at least this severe
---@field ignore? string|string[] the names of problems that it does not report, or "below-quorum" or "planned-failover"
---@field gather? luavs.duration wait until nothing has happened for so long, up to six times in all, or at most so long for a critical problem; "10s" by default
---@field during? luavs.Window it is suspended outside this window
---@field except? luavs.Window it is suspended inside this window
---@field pause? luavs.duration between two messages, unless a critical problem begins or ends; "1m" by default
---@field grace? luavs.duration the time to start for a server that was added or resumed; "1m" by default, or the longer timeout of a roll that resumed it
---@field resolved? boolean also tell when a problem is over; true by default

---@class luavs.SecureNotifyFields: luavs.NotifyFields
---@field server_name? string the name in the certificate
---@field verify? boolean false accepts any certificate
---@field verify_name? boolean false verifies the CA in roots, but not the name
---@field roots? string certificates to trust
---@field certificate? string
---@field key? string
---@field min_version? "1.0"|"1.1"|"1.2"|"1.3"

---@class luavs.MailFields: luavs.SecureNotifyFields
---@field to string|string[]
---@field from? string luavs@HOSTNAME by default; set it if the mail server rejects a short host name
---@field server? string "127.0.0.1:25" by default
---@field helo? string the name in EHLO; by default the host name if it is fully qualified, and otherwise the address
---@field tls? "none"|"starttls"|"implicit"
---@field user? string
---@field password? string
---@field password_file? string the absolute path of a file with the password; needs --allow-files

---@class luavs.WebhookFields: luavs.SecureNotifyFields
---@field url string
---@field headers? table<string, string|number>
---@field proxy? string
---@field auth? { user: string, password?: string, password_file?: string }
---@field bearer? string
---@field bearer_file? string the absolute path of a file with the token; needs --allow-files

---@class luavs.CustomWebhookFields: luavs.WebhookFields
---@field body? fun(message: luavs.Message): table|string|false
---@field batch? integer the most alerts in one message; by default, one message sums up all
---@field refresh? luavs.duration how often open problems are repeated, regardless of gather and pause; batch is then 100 by default

---@class luavs.AlertmanagerFields: luavs.WebhookFields
---@field url string|string[] the base URL of each Alertmanager
---@field labels? table<string, string|number> added to each alert
---@field batch? integer the most alerts in one request; 100 by default
---@field refresh? luavs.duration how often open alerts are repeated; "1m" by default

---@class luavs.NotifyCallFields: luavs.NotifyFields
---@field batch? integer the most alerts in one message; by default, one message sums up all
---@field refresh? luavs.duration how often open problems are repeated
---@field [1] fun(message: luavs.Message): any

---Sends mail when servers go down or clients are affected, and when that is over. A subject has at most 120 bytes.
---A password is never sent to another machine without TLS.
---@param fields luavs.MailFields
---@return luavs.Notifier
function notify.mail(fields) end

---Posts each message as JSON.
---@param fields luavs.CustomWebhookFields
---@return luavs.Notifier
function notify.webhook(fields) end

---Posts each message to an incoming webhook of Slack.
---@param fields luavs.WebhookFields
---@return luavs.Notifier
function notify.slack(fields) end

---Fires, refreshes and resolves an alert in Prometheus Alertmanager for each problem.
---@param fields luavs.AlertmanagerFields
---@return luavs.Notifier
function notify.alertmanager(fields) end

---Calls a function with each message, and again later if it fails.
---@param fields luavs.NotifyCallFields
---@return luavs.Notifier
function notify.call(fields) end
