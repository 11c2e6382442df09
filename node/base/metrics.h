// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace sf {

/// A current number, or a total since the start.
using Count = std::atomic<std::uint64_t>;

/// Counts durations since the start.
///
/// Thread: any.
class Durations {
 public:
  /// In seconds: from a database statement or a written file to the start of a domain.
  static constexpr std::array kBounds{0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1,
                                      0.2,    0.5,   1.0,   2.0,   5.0,  10.0, 30.0};

  void Observe(std::chrono::nanoseconds took);

  double seconds() const;       ///< total
  std::uint64_t count() const;  ///< total
  /// Durations up to kBounds[i] and above the bound before it. The last one: above all bounds.
  std::uint64_t count(std::size_t i) const { return counts_[i]; }

 private:
  std::array<Count, kBounds.size() + 1> counts_ = {};
  Count nanoseconds_ = 0;
};

/// Measures its own lifetime.
class Stopwatch {
 public:
  explicit Stopwatch(Durations& durations) : durations_(durations) {}
  Stopwatch(const Stopwatch&) = delete;
  Stopwatch& operator=(const Stopwatch&) = delete;
  ~Stopwatch() { durations_.Observe(std::chrono::steady_clock::now() - begun_); }

 private:
  Durations& durations_;
  const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
};

using Labels = std::map<std::string, std::string>;

/// A figure for each set of labels that was used. There must be few: a label never has a text from
/// a user, such as a path, a name or an id.
///
/// Thread: any.
template <class Figure>
class ByLabels {
 public:
  Figure& operator[](const Labels& labels) {
    const std::lock_guard lock(mutex_);
    return figures_[labels];
  }
  template <class Visitor>
  void ForEach(Visitor visit) const {
    const std::lock_guard lock(mutex_);
    for (const auto& [labels, figure] : figures_) visit(labels, figure);
  }

 private:
  mutable std::mutex mutex_;  // protects the map, not the figures
  std::map<Labels, Figure> figures_;
};

/// The figures of one process, in Prometheus' text format. Each part of the program keeps its own
/// figures, and Text() reads them without waiting. Everything added must outlive the last Text(),
/// and be added before the first. Names follow Prometheus' rules: in seconds and bytes, and
/// counters end in _total.
///
/// Thread: any, except the functions that add figures.
class Metrics {
 public:
  using Read = std::function<double()>;

  Metrics();
  ~Metrics();

  void Gauge(const std::string& name, const std::string& help, Read read, Labels labels = {});
  void Gauge(const std::string& name, const std::string& help, const Count& count);
  void Gauge(const std::string& name, const std::string& help, const ByLabels<Count>& counts);
  void Counter(const std::string& name, const std::string& help, Read read, Labels labels = {});
  void Counter(const std::string& name, const std::string& help, const Count& count,
               Labels labels = {});
  /// One series for each value of `label`.
  void Counter(const std::string& name, const std::string& help, const std::string& label,
               std::initializer_list<std::pair<const char*, const Count&>> counts);
  void Counter(const std::string& name, const std::string& help, const ByLabels<Count>& counts);
  void Histogram(const std::string& name, const std::string& help, const Durations& durations);
  void Histogram(const std::string& name, const std::string& help,
                 const ByLabels<Durations>& durations);

  /// Adds the histogram that ObserveStep() fills.
  void AddSteps();
  /// How long one step of building or removing an instance took.
  void ObserveStep(const std::string& operation, const std::string& step,
                   std::chrono::nanoseconds took) {
    steps_[{{"operation", operation}, {"step", step}}].Observe(took);
  }

  std::string Text() const;

 private:
  struct Families;
  ByLabels<Durations> steps_;
  std::unique_ptr<Families> families_;
};

}  // namespace sf
