#!/usr/bin/env bash
# A Go server is instrumented with promhttp of client_golang 1.25.0 and with otelhttp 0.73.0. Its handler serves one request, and
# panics at nine. net/http recovers from each panic and goes on, so the server should show ten requests, nine of them failed.
# Both show one request and no failure: they record after the handler returns, and not in a deferred call.
# For a configuration center: a value that makes handlers panic leaves the error rate at 0, and looks like less traffic.
# Seen:
#   github.com/prometheus/client_golang v1.25.0
#   go.opentelemetry.io/contrib/instrumentation/net/http/otelhttp v0.73.0
#   the client: 10 requests, 9 failed
#   otelhttp: status 200: 1
#   promhttp: status 200: 1
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

cat > main.go <<'GO'
package main

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"go.opentelemetry.io/contrib/instrumentation/net/http/otelhttp"
	otelprometheus "go.opentelemetry.io/otel/exporters/prometheus"
	"go.opentelemetry.io/otel/sdk/metric"
)

func main() {
	log.SetOutput(io.Discard)
	var handler http.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/0" {
			panic("a bug in the handler")
		}
	})
	counter := promauto.NewCounterVec(prometheus.CounterOpts{Name: "http_requests_total"}, []string{"code"})
	handler = promhttp.InstrumentHandlerCounter(counter, handler)
	exporter, _ := otelprometheus.New()
	handler = otelhttp.NewHandler(handler, "shop", otelhttp.WithMeterProvider(metric.NewMeterProvider(metric.WithReader(exporter))))
	server := httptest.NewServer(handler)
	failed := 0
	for i := 0; i < 10; i++ {
		if _, err := http.Post(fmt.Sprint(server.URL, "/", i), "", nil); err != nil {
			failed++
		}
	}
	server.Close()
	fmt.Println("the client: 10 requests,", failed, "failed")

	families, _ := prometheus.DefaultGatherer.Gather()
	for _, library := range [][2]string{{"otelhttp", "http_server_request_duration_seconds"}, {"promhttp", "http_requests_total"}} {
		for _, family := range families {
			if family.GetName() != library[1] {
				continue
			}
			for _, series := range family.Metric {
				status := "none"
				for _, label := range series.Label {
					if label.GetName() == "code" || label.GetName() == "http_response_status_code" {
						status = label.GetValue()
					}
				}
				count := series.GetHistogram().GetSampleCount() + uint64(series.GetCounter().GetValue())
				fmt.Printf("%s: status %s: %d\n", library[0], status, count)
			}
		}
	}
}
GO
go mod init surprise
go mod edit -require github.com/prometheus/client_golang@v1.25.0 -require go.opentelemetry.io/otel/exporters/prometheus@v0.70.0 \
  -require go.opentelemetry.io/contrib/instrumentation/net/http/otelhttp@v0.73.0 -require go.opentelemetry.io/otel/sdk/metric@v1.48.0
go mod tidy
{ go list -m github.com/prometheus/client_golang go.opentelemetry.io/contrib/instrumentation/net/http/otelhttp; go run .; } | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
