// Collects the values for one scrape, and renders them in the Prometheus text format. Not thread-safe.
#pragma once

#include <concepts>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "monitoring/histogram.h"

namespace cc::monitoring {

using Labels = std::vector<std::pair<std::string, std::string>>;

class ExpositionBuilder {
 public:
  ExpositionBuilder();
  ~ExpositionBuilder();
  ExpositionBuilder(const ExpositionBuilder&) = delete;
  ExpositionBuilder& operator=(const ExpositionBuilder&) = delete;

  // Aborts the process unless the metric catalog declares `name` with exactly these labels, in this order.
  void add(std::string_view name, double value, const Labels& labels = {});
  void add(std::string_view name, std::integral auto value, const Labels& labels = {}) {
    add(name, static_cast<double>(value), labels);
  }
  void add(std::string_view name, const Histogram::Snapshot& snapshot, const Labels& labels = {});
  std::string render() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::monitoring
