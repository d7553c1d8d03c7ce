package configcenter

import (
	"math"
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
		"django_http_responses_total_by_status_view_method_total", "http_server_requests_total",
	}
	routeLabels  = []string{"http_route", "http_target", "route", "handler", "path", "uri", "view"}
	statusLabels = []string{"http_response_status_code", "http_status_code", "status_code", "status", "code"}
)

// A metricSum adds up the series of one name.
type metricSum struct {
	total, failed, declined float64
	hasStatus               bool
	byBound                 map[float64]float64 // by the label le
}

// metricSums has the sums of a page by their names. A missing name gives zeros.
type metricSums map[string]metricSum

func (s metricSums) has(name string) bool {
	_, ok := s[name]
	return ok
}

// parseMetrics returns the counts of a page in the Prometheus text format, or why it has none.
func parseMetrics(page string, probePaths []string) (*requestCounts, metricsProblem) {
	const grpcCounter = "grpc_server_handled_total"
	sums, family := sumMetrics(page, probePaths), ""
	if i := slices.IndexFunc(durationFamilies, func(f string) bool { return sums.has(f + "_count") }); i >= 0 {
		family = durationFamilies[i]
	}
	counter := family + "_count"
	if i := slices.IndexFunc(requestCounters, sums.has); i >= 0 && !sums[counter].hasStatus {
		counter = requestCounters[i]
	}
	var counts requestCounts
	milliseconds := sums.addTo(&counts, counter, family)
	switch {
	case sums.has(grpcCounter):
		milliseconds += sums.addTo(&counts, grpcCounter, "grpc_server_handling_seconds")
	case !sums.has(counter):
		return nil, noMetric
	case !sums[counter].hasStatus:
		return nil, noStatus
	}
	counts.DurationMS = uint64(math.Round(milliseconds))
	return &counts, ""
}

// addTo adds the requests of a counter and the slow ones of a family of durations, and returns the family's sum.
func (s metricSums) addTo(counts *requestCounts, counter, family string) (milliseconds float64) {
	second := 1.0
	if strings.HasPrefix(family, "http_server_duration") { // in milliseconds
		second = 1000
	}
	slow, best := 0.0, math.Inf(-1)
	for bound, fast := range s[family+"_bucket"].byBound {
		if bound <= slowRequest.Seconds()*second && bound > best {
			best, slow = bound, max(s[family+"_count"].total-fast, 0)
		}
	}
	requests := s[counter]
	counts.Completed += uint64(requests.total)
	counts.Failed += uint64(requests.failed)
	counts.Declined += uint64(requests.declined)
	counts.Slow += uint64(min(slow, requests.total))
	return s[family+"_sum"].total * (1000 / second)
}

// outcomeOf returns false if a series has no status.
func outcomeOf(labels map[string]string) (result outcome, ok bool) {
	switch strings.ToLower(strings.ReplaceAll(labels["grpc_code"], "_", "")) {
	case "":
		status := firstLabel(labels, statusLabels)
		return httpOutcome(status), status != ""
	case "ok", "canceled", "cancelled":
		return requestOK, true
	case "unknown", "deadlineexceeded", "unimplemented", "internal", "unavailable", "dataloss":
		return requestFailed, true
	}
	return requestDeclined, true
}

func firstLabel(labels map[string]string, names []string) string {
	for _, name := range names {
		if labels[name] != "" {
			return labels[name]
		}
	}
	return ""
}

// sumMetrics skips malformed lines, and values that are not counts. The series of probes count as 0.
func sumMetrics(page string, probePaths []string) metricSums {
	sums := metricSums{}
	for _, line := range strings.Split(page, "\n") {
		line = strings.TrimSpace(line)
		end := strings.IndexAny(line, "{ \t")
		if end < 0 || !(strings.Contains(line[:end], "http_") || strings.HasPrefix(line, "starlette_") ||
			strings.HasPrefix(line, "grpc_server_")) {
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
		if isProbe(firstLabel(labels, routeLabels), probePaths) || labels["grpc_service"] == "grpc.health.v1.Health" {
			value = 0
		}
		sum, ok := sums[line[:end]]
		if !ok {
			sum.byBound = map[float64]float64{}
		}
		sum.total += value
		result, hasStatus := outcomeOf(labels)
		sum.hasStatus = sum.hasStatus || hasStatus
		switch result {
		case requestFailed:
			sum.failed += value
		case requestDeclined:
			sum.declined += value
		}
		if bound, err := strconv.ParseFloat(labels["le"], 64); err == nil {
			sum.byBound[bound] += value
		}
		sums[line[:end]] = sum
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
