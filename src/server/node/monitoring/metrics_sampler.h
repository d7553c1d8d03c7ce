// Fills service::RecentMetrics from the counters for Prometheus.
#pragma once

#include "base/async/task.h"
#include "monitoring/histogram.h"
#include "server/node/monitoring/metrics.h"
#include "server/service/cluster/recent_metrics.h"

namespace cc::node {

// Estimates the 99th percentile between two snapshots of one histogram, as Prometheus' histogram_quantile() does.
// Returns NaN if there were no observations.
double compute_interval_p99_ms(const monitoring::Histogram::Snapshot& current,
                               const monitoring::Histogram::Snapshot& previous);

// Takes a sample now and every RecentMetrics::kSampleInterval until cancelled. Runs on an I/O thread, and reads file
// sizes on a worker. The arguments must outlive the task.
Task<> run_metrics_sampler(MetricsSources sources, service::RecentMetrics& recent_metrics, const Clock& clock);

}  // namespace cc::node
