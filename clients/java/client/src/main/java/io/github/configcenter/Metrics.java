package io.github.configcenter;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Counts the HTTP and gRPC requests on a page in the Prometheus text format. */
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
          "django_http_responses_total_by_status_view_method_total",
          "http_server_requests_total");
  private static final List<String> STATUS_LABELS =
      Arrays.asList(
          "http_response_status_code", "http_status_code", "status_code", "status", "code");
  private static final List<String> ROUTE_LABELS =
      Arrays.asList("http_route", "http_target", "route", "handler", "path", "uri", "view");

  private static final String GRPC_COUNTER = "grpc_server_handled_total";
  private static final String GRPC_DURATIONS = "grpc_server_handling_seconds";
  private static final List<String> GRPC_FAILED =
      Arrays.asList(
          "unknown", "deadlineexceeded", "unimplemented", "internal", "unavailable", "dataloss");
  private static final List<String> GRPC_NOT_DECLINED =
      Arrays.asList("", "ok", "canceled", "cancelled");

  // The quantifiers are possessive, because Java needs stack for each step that it could take back.
  private static final Pattern SAMPLE =
      Pattern.compile(
          "^((?:http|flask|starlette|django|grpc_server)_\\w+)(?:[ \\t]*\\{((?:[^\"}\\n]++|\"(?:[^\"\\\\\\n]++|\\\\.)*+\")*+)\\}|[ \\t])[ \\t]*(\\S+)",
          Pattern.MULTILINE);
  private static final Pattern LABEL =
      Pattern.compile("(\\w+)\\s*=\\s*\"((?:[^\"\\\\]++|\\\\.)*+)\"");

  private static final class Sample {
    boolean hasStatus;
    boolean failed;
    boolean declined;
    double bound;
    double value;
  }

  private final Map<String, List<Sample>> series = new HashMap<>();

  /** The histogram or summary of HTTP requests, or null. */
  private final String family;

  private final List<Sample> http;
  private final List<Sample> grpc;

  Metrics(String page, ProbeRoutes probes) {
    parse(page, probes);
    family =
        DURATIONS.stream()
            .filter(name -> series.containsKey(name + "_count"))
            .findFirst()
            .orElse(null);
    List<Sample> timed = family == null ? Collections.emptyList() : samples(family + "_count");
    http =
        hasStatus(timed)
            ? timed
            : COUNTERS.stream().map(series::get).filter(Objects::nonNull).findFirst().orElse(timed);
    grpc = samples(GRPC_COUNTER);
  }

  /** Tells whether the page cannot show a failure. */
  boolean lacksStatus() {
    return !http.isEmpty() && !hasStatus(http) && grpc.isEmpty();
  }

  /** Returns null if the page has no known metric. */
  RequestCounts counts() {
    List<Sample> all = new ArrayList<>(http);
    all.addAll(grpc);
    if (all.isEmpty()) {
      return null;
    }
    double slow = 0;
    double millis = 0;
    for (String name : Arrays.asList(family, GRPC_DURATIONS)) {
      if (name != null) {
        double second = name.startsWith("http_server_duration") ? 1000 : 1;
        slow += slowerThan(second, name);
        millis += sum(samples(name + "_sum").stream()) * (1000 / second);
      }
    }
    return new RequestCounts(
        (long) sum(all.stream()),
        (long) sum(all.stream().filter(sample -> sample.failed)),
        (long) slow,
        (long) sum(all.stream().filter(sample -> sample.declined)),
        Math.round(millis));
  }

  private double slowerThan(double limit, String histogram) {
    List<Sample> buckets = samples(histogram + "_bucket");
    double largest =
        buckets.stream()
            .mapToDouble(bucket -> bucket.bound)
            .filter(bound -> bound <= limit)
            .max()
            .orElse(-1);
    double fast = sum(buckets.stream().filter(bucket -> bucket.bound == largest));
    return largest < 0 ? 0 : Math.max(0, sum(samples(histogram + "_count").stream()) - fast);
  }

  private List<Sample> samples(String name) {
    return series.getOrDefault(name, Collections.emptyList());
  }

  private static boolean hasStatus(List<Sample> samples) {
    return samples.stream().anyMatch(sample -> sample.hasStatus);
  }

  private static double sum(Stream<Sample> samples) {
    return samples.mapToDouble(sample -> sample.value).sum();
  }

  private void parse(String page, ProbeRoutes probes) {
    for (Matcher line = SAMPLE.matcher(page); line.find(); ) {
      Map<String, String> labels = new HashMap<>();
      for (Matcher label = LABEL.matcher(Objects.toString(line.group(2), "")); label.find(); ) {
        labels.put(label.group(1), label.group(2));
      }
      double value = parseNumber(line.group(3));
      if (value >= 0 && value < 0x1p53) {
        Sample sample = GRPC_COUNTER.equals(line.group(1)) ? ofGrpc(labels) : ofHttp(labels);
        boolean isProbe =
            probes.contains(firstOf(ROUTE_LABELS, labels))
                || "grpc.health.v1.Health".equals(labels.get("grpc_service"));
        sample.bound = labels.containsKey("le") ? parseNumber(labels.get("le")) : Double.NaN;
        sample.value = isProbe ? 0 : value;
        series.computeIfAbsent(line.group(1), name -> new ArrayList<>()).add(sample);
      }
    }
  }

  private static Sample ofHttp(Map<String, String> labels) {
    String status = firstOf(STATUS_LABELS, labels);
    Sample sample = new Sample();
    sample.hasStatus = !status.isEmpty();
    sample.failed = status.startsWith("5");
    sample.declined = (status.startsWith("3") || status.startsWith("4")) && !"304".equals(status);
    return sample;
  }

  private static Sample ofGrpc(Map<String, String> labels) {
    String code = labels.getOrDefault("grpc_code", "").replace("_", "").toLowerCase(Locale.ROOT);
    Sample sample = new Sample();
    sample.failed = GRPC_FAILED.contains(code);
    sample.declined = !sample.failed && !GRPC_NOT_DECLINED.contains(code);
    return sample;
  }

  /** Returns the first of these labels that is not empty, or else an empty text. */
  private static String firstOf(List<String> names, Map<String, String> labels) {
    return names.stream()
        .map(labels::get)
        .filter(text -> text != null && !text.isEmpty())
        .findFirst()
        .orElse("");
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
