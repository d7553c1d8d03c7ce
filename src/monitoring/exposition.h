// One scrape: collects values and writes Prometheus's text format (with prometheus-cpp).
#pragma once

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

  // `name` must be in the catalog with exactly these labels. Otherwise the program aborts.
  void add(std::string_view name, double value, const Labels& labels = {});
  void add(std::string_view name, const Histogram::Snapshot& snapshot, const Labels& labels = {});
  std::string render() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::monitoring
