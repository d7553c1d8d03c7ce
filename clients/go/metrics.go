package configcenter

import (
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
)

// The names that parseMetrics knows, each list in order of preference.
var (
	durationFamilies = []string{
		"http_server_request_duration_seconds", "http_server_request_duration",
		"http_server_duration_milliseconds", "http_server_duration", "http_server_requests_seconds",
		"http_request_duration_seconds", "flask_http_request_duration_seconds", "starlette_request_duration_seconds",
		"django_http_requests_latency_seconds_by_view_method",
	}
	requestCounters = []string{
		"http_requests_total", "http_request_total", "flask_http_request_total",
		"django_http_responses_total_by_status_view_method_total",
	}
	routeLabels  = []string{"http_route", "http_target", "route", "handler", "path", "uri", "view"}
	statusLabels = []string{"http_response_status_code", "http_status_code", "status_code", "status", "code"}
)

// Requests for these pages go on when the real traffic has ceased.
var monitoringPages = []string{
	"metrics", "prometheus", "prometheus-django-metrics", "health", "healthz", "livez", "readyz",
}

// A metricSum adds up the series of one name.
type metricSum struct {
	total, failed float64
	hasStatus     bool
	byBound       map[float64]float64 // by the label le
}

// parseMetrics returns the counts of a page in the Prometheus text format, or nil if it has no known family.
func parseMetrics(page string) *requestCounts {
	sums := sumMetrics(page)
	var requests *metricSum
	var slow float64
	if i := slices.IndexFunc(durationFamilies, func(f string) bool { return sums[f+"_count"] != nil }); i >= 0 {
		requests = sums[durationFamilies[i]+"_count"]
		limit, best := slowRequest.Seconds(), math.Inf(-1)
		if strings.HasPrefix(durationFamilies[i], "http_server_duration") { // in milliseconds
			limit *= 1000
		}
		if buckets := sums[durationFamilies[i]+"_bucket"]; buckets != nil {
			for bound, fast := range buckets.byBound {
				if bound <= limit && bound > best {
					best, slow = bound, max(requests.total-fast, 0)
				}
			}
		}
	}
	if i := slices.IndexFunc(requestCounters, func(name string) bool { return sums[name] != nil }); i >= 0 &&
		(requests == nil || !requests.hasStatus) {
		requests = sums[requestCounters[i]]
	}
	if requests == nil {
		return nil
	}
	return &requestCounts{uint64(requests.total), uint64(requests.failed), uint64(min(slow, requests.total))}
}

// sumMetrics skips malformed lines, and values that are not counts.
func sumMetrics(page string) map[string]*metricSum {
	sums := map[string]*metricSum{}
	for _, line := range strings.Split(page, "\n") {
		line = strings.TrimSpace(line)
		end := strings.IndexAny(line, "{ \t")
		if end < 0 || !(strings.Contains(line[:end], "http_") || strings.HasPrefix(line, "starlette_")) {
			continue
		}
		labels, rest := cutLabels(strings.TrimSpace(line[end:]))
		fields := strings.Fields(rest)
		if len(fields) == 0 {
			continue
		}
		value, err := strconv.ParseFloat(fields[0], 64)
		if err != nil || !(value >= 0 && value < 1<<53) {
			continue
		}
		if i := slices.IndexFunc(routeLabels, func(name string) bool { return labels[name] != "" }); i >= 0 &&
			slices.Contains(monitoringPages, path.Base(labels[routeLabels[i]])) {
			value = 0
		}
		sum := sums[line[:end]]
		if sum == nil {
			sum = &metricSum{byBound: map[float64]float64{}}
			sums[line[:end]] = sum
		}
		sum.total += value
		if i := slices.IndexFunc(statusLabels, func(name string) bool { return labels[name] != "" }); i >= 0 {
			if sum.hasStatus = true; labels[statusLabels[i]][0] == '5' {
				sum.failed += value
			}
		}
		if bound, err := strconv.ParseFloat(labels["le"], 64); err == nil {
			sum.byBound[bound] += value
		}
	}
	return sums
}

// cutLabels splits `{a="b",} 1` into the labels, still escaped, and the rest. The rest is empty after an error.
func cutLabels(text string) (labels map[string]string, rest string) {
	text, hasLabels := strings.CutPrefix(text, "{")
	if !hasLabels {
		return nil, text
	}
	labels = map[string]string{}
	for {
		if text = strings.TrimLeft(text, ", \t"); strings.HasPrefix(text, "}") {
			return labels, text[1:]
		}
		name, value, _ := strings.Cut(text, `"`)
		end := 0
		for ; end < len(value) && value[end] != '"'; end++ {
			if value[end] == '\\' {
				end++
			}
		}
		if end >= len(value) {
			return nil, ""
		}
		labels[strings.TrimRight(name, "= \t")], text = value[:end], value[end+1:]
	}
}
