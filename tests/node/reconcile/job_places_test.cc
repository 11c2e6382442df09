// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/job_places.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "tests/catch.h"

namespace sf::reconcile {
namespace {

constexpr int kAlways = 1'000'000;

struct Work {
  int seconds = 1;   ///< that each attempt takes
  int failures = 0;  ///< before it succeeds
};

/// Offers the places to the wanted jobs once a second, in the way of the reconciler.
class Workshop {
 public:
  explicit Workshop(std::size_t places) : places_(places) {}

  /// The keys are "NAME 0", "NAME 1" and so on.
  void Want(const std::string& name, int count, const Work& work) {
    for (int number = 0; number < count; ++number) {
      work_[wanted_.emplace_back(name + " " + std::to_string(number))] = work;
    }
  }

  void Run(int seconds) {
    for (const int end = now_ + seconds; now_ < end; ++now_) {
      EndDueJobs();
      places_.KeepOnly({wanted_.begin(), wanted_.end()});
      std::vector<std::string> order = wanted_;
      std::ranges::stable_sort(order, {}, [this](const auto& key) { return places_.Rank(key); });
      for (const std::string& key : order) {
        if (places_.Full() || places_.Runs(key)) continue;
        places_.Begin(key);
        ends_[key] = now_ + work_.at(key).seconds;
      }
    }
  }

  /// The second in which the job succeeded.
  int DoneAt(const std::string& key) const { return done_.contains(key) ? done_.at(key) : kAlways; }

 private:
  void EndDueJobs() {
    for (const auto& [key, end] : ends_) {
      if (end != now_) continue;
      const bool succeeded = work_.at(key).failures-- == 0;
      places_.End(key, succeeded);
      if (!succeeded) continue;
      done_[key] = now_;
      std::erase(wanted_, key);
    }
  }

  JobPlaces places_;
  int now_ = 0;
  std::vector<std::string> wanted_;
  std::map<std::string, Work> work_;
  std::map<std::string, int> ends_, done_;
};

TEST_CASE("a job that failed once does not wait for all the new jobs") {
  Workshop shop(GENERATE(1U, 2U, 4U));
  shop.Want("unlucky", 1, {.failures = 1});
  shop.Want("good", 200, {});
  shop.Run(300);
  CHECK(shop.DoneAt("unlucky 0") == 2);
}

TEST_CASE("slow jobs that always fail take one place while new jobs wait") {
  Workshop shop(4);
  shop.Want("broken", 4, {.seconds = 15, .failures = kAlways});
  shop.Want("good", 90, {});
  shop.Run(300);
  // The first attempts take 15 s. After that, three places do three good jobs a second.
  CHECK(shop.DoneAt("good 89") == 15 + 90 / 3);
}

TEST_CASE("retries and new jobs take turns at a single place") {
  Workshop shop(1);
  shop.Want("broken", 1, {.failures = kAlways});
  shop.Want("good", 3, {});
  shop.Run(20);
  CHECK(shop.DoneAt("good 0") == 3);
  CHECK(shop.DoneAt("good 1") == 5);
  CHECK(shop.DoneAt("good 2") == 7);
}

TEST_CASE("jobs that always fail do not keep another one from its retry") {
  Workshop shop(4);
  shop.Want("broken", 4, {.failures = kAlways});
  shop.Want("unlucky", 1, {.failures = 1});
  shop.Run(20);
  // It fails in the second round, and waits behind the four others in the third.
  CHECK(shop.DoneAt("unlucky 0") == 4);
}

TEST_CASE("retries take all places that no new job wants") {
  Workshop shop(4);
  shop.Want("unlucky", 4, {.failures = 1});
  shop.Run(20);
  CHECK(shop.DoneAt("unlucky 3") == 2);
}

TEST_CASE("a failed job that is no longer wanted does not keep the turn of the retries") {
  JobPlaces places(2);
  places.Begin("deleted");
  places.Begin("unlucky");
  places.End("deleted", /*succeeded=*/false);
  places.End("unlucky", /*succeeded=*/false);
  CHECK(places.Rank("unlucky") > places.Rank("new"));
  places.KeepOnly({"unlucky", "new"});
  CHECK(places.Rank("unlucky") < places.Rank("new"));
}

}  // namespace
}  // namespace sf::reconcile
