package daemon

import (
	"luavs/engine/status"
	"luavs/internal/metrics"
)

// jobMetrics returns the metrics of cron and every jobs. Their label is "name", because Prometheus sets "job".
func jobMetrics(jobs []status.JobStatus) []metrics.Family {
	runs := newCounter("luavs_job_runs_total", "Runs by result: ok, failed, timeout, interrupted, skipped or missed.")
	running := newGauge("luavs_job_running", "Whether the job is running.")
	next := newGauge("luavs_job_next_run_time_seconds", "When the job runs next.")
	success := newGauge("luavs_job_last_success_time_seconds", "When the last successful run started.")
	failed := newGauge("luavs_job_last_run_failed", "Whether the last run failed, timed out or was interrupted.")
	took := newGauge("luavs_job_last_duration_seconds", "How long the last run took.")
	for _, j := range jobs {
		labels := []string{"policy", j.Policy, "name", j.Name}
		for _, result := range status.JobResults {
			runs.Add(float64(j.Runs[result]), "policy", j.Policy, "name", j.Name, "result", string(result))
		}
		running.Add(boolValue(!j.RunningSince.IsZero()), labels...)
		next.Add(float64(j.Next.Unix()), labels...)
		if !j.LastSuccess.IsZero() {
			success.Add(float64(j.LastSuccess.Unix()), labels...)
		}
		if j.Last.Result != "" {
			failed.Add(boolValue(j.Last.Result != status.JobOK), labels...)
			took.Add(j.Last.Took().Seconds(), labels...)
		}
	}
	return []metrics.Family{runs, running, next, success, failed, took}
}
