// Fills service::RecentMetrics from the counters for Prometheus.
#pragma once

#include "base/async/task.h"
#include "monitoring/histogram.h"
#include "server/node/monitoring/metrics.h"
#include "server/service/cluster/recent_metrics.h"

namespace cc::node {

// In milliseconds, estimated as Prometheus' histogram_quantile() does; NaN without observations. `previous` is an
// earlier sample of the same histogram.
double compute_interval_p99_ms(const monitoring::Histogram::Snapshot& current,
                               const monitoring::Histogram::Snapshot& previous);

// Takes a sample now and every RecentMetrics::kStep, on an I/O thread, until it is cancelled. Reads file sizes on a
// worker. The arguments must outlive the task.
Task<> sample_metrics(MetricsSources sources, service::RecentMetrics& recent_metrics, const Clock& clock);

}  // namespace cc::node
