# Keep this file out of version control. The directors and the witness read it.
pager_url: "https://events.pagerduty.com/v2/enqueue"
pager_key: "YOUR_INTEGRATION_KEY"
chat_url: "https://hooks.slack.com/services/T0/B0/XXXX"
