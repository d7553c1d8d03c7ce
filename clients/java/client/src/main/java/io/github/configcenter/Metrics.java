package io.github.configcenter;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Counts the HTTP requests on a page in the Prometheus text format. */
final class Metrics {
  // Each list is in the order of preference.
  private static final List<String> DURATIONS =
      Arrays.asList(
          "http_server_request_duration_seconds",
          "http_server_request_duration",
          "http_server_duration_milliseconds",
          "http_server_duration",
          "http_server_requests_seconds",
          "http_request_duration_seconds",
          "flask_http_request_duration_seconds",
          "starlette_request_duration_seconds",
          "django_http_requests_latency_seconds_by_view_method");
  private static final List<String> COUNTERS =
      Arrays.asList(
          "http_requests_total",
          "http_request_total",
          "flask_http_request_total",
          "django_http_responses_total_by_status_view_method_total");
  private static final List<String> STATUS_LABELS =
      Arrays.asList(
          "http_response_status_code", "http_status_code", "status_code", "status", "code");
  private static final List<String> ROUTE_LABELS =
      Arrays.asList("http_route", "http_target", "route", "handler", "path", "uri", "view");

  // Requests for these pages go on when the real traffic has ceased.
  private static final Pattern MONITORING =
      Pattern.compile(
          "(.*/)?(metrics|prometheus|prometheus-django-metrics|health|healthz|livez|readyz)/*");

  // The quantifiers are possessive, because Java needs stack for each step that it could take back.
  private static final Pattern SAMPLE =
      Pattern.compile(
          "^((?:http|flask|starlette|django)_\\w+)(?:[ \\t]*\\{((?:[^\"}\\n]++|\"(?:[^\"\\\\\\n]++|\\\\.)*+\")*+)\\}|[ \\t])[ \\t]*(\\S+)",
          Pattern.MULTILINE);
  private static final Pattern LABEL =
      Pattern.compile("(\\w+)\\s*=\\s*\"((?:[^\"\\\\]++|\\\\.)*+)\"");

  private static final class Sample {
    String status;
    double bound;
    double value;
  }

  private Metrics() {}

  /** Returns null if the page has no known metric. */
  static RequestCounts count(String page) {
    Map<String, List<Sample>> series = parse(page);
    List<Sample> totals = Collections.emptyList();
    double slow = 0;
    String family =
        DURATIONS.stream()
            .filter(name -> series.containsKey(name + "_count"))
            .findFirst()
            .orElse(null);
    if (family != null) {
      totals = series.get(family + "_count");
      List<Sample> buckets = series.getOrDefault(family + "_bucket", Collections.emptyList());
      double second = family.startsWith("http_server_duration") ? 1000 : 1;
      double largest =
          buckets.stream()
              .mapToDouble(bucket -> bucket.bound)
              .filter(bound -> bound <= second)
              .max()
              .orElse(-1);
      if (largest >= 0) {
        slow =
            sum(totals.stream()) - sum(buckets.stream().filter(bucket -> bucket.bound == largest));
      }
    }
    if (totals.stream().allMatch(sample -> sample.status == null)) {
      totals =
          COUNTERS.stream().map(series::get).filter(Objects::nonNull).findFirst().orElse(totals);
    }
    double failed =
        sum(
            totals.stream()
                .filter(sample -> sample.status != null && sample.status.startsWith("5")));
    return totals.isEmpty()
        ? null
        : new RequestCounts((long) sum(totals.stream()), (long) failed, (long) slow);
  }

  private static double sum(Stream<Sample> samples) {
    return samples.mapToDouble(sample -> sample.value).sum();
  }

  private static Map<String, List<Sample>> parse(String page) {
    Map<String, List<Sample>> series = new HashMap<>();
    for (Matcher line = SAMPLE.matcher(page); line.find(); ) {
      Map<String, String> labels = new HashMap<>();
      for (Matcher label = LABEL.matcher(Objects.toString(line.group(2), "")); label.find(); ) {
        labels.put(label.group(1), label.group(2));
      }
      double value = parseNumber(line.group(3));
      if (value >= 0 && value < 0x1p53) {
        String route =
            ROUTE_LABELS.stream()
                .map(labels::get)
                .filter(text -> text != null && !text.isEmpty())
                .findFirst()
                .orElse("");
        Sample sample = new Sample();
        sample.status =
            STATUS_LABELS.stream()
                .map(labels::get)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
        sample.bound = labels.containsKey("le") ? parseNumber(labels.get("le")) : Double.NaN;
        sample.value = MONITORING.matcher(route).matches() ? 0 : value;
        series.computeIfAbsent(line.group(1), name -> new ArrayList<>()).add(sample);
      }
    }
    return series;
  }

  /** Returns NaN for what is not a finite number, such as +Inf, so that every comparison fails. */
  private static double parseNumber(String text) {
    try {
      return Double.parseDouble(text);
    } catch (NumberFormatException invalid) {
      return Double.NaN;
    }
  }
}
