// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "node/cli/run/job.h"
#include "node/cli/run/leased_machine.h"
#include "node/cli/ssh/guest_login.h"
#include "node/cli/ssh/ssh_keys.h"
#include "node/types/instance_view.h"

namespace sf::cli {

/// Returns the body of POST /instances for a job that names an image, without a name and the job's
/// keys.
Result<nlohmann::json> MachineRequest(const Job& job);

/// Represents a machine that was made or taken for one job, with a session to it. The job logs in
/// with a key that ends with this object.
class FreshMachine {
 public:
  /// Returns when the boot of the machine is complete.
  static Result<std::unique_ptr<FreshMachine>> Start(ApiClient& client, Job job);

  Result<JobEnd> RunJob(int input, const PrepareJob& prepare = {});

  SshSession& ssh() { return *ssh_; }
  /// Ends the session, whose thread may still use the client for a login that was given up.
  void Disconnect() { ssh_.reset(); }
  const Guest& guest() const { return guest_; }
  const LeasedMachine& lease() const { return *lease_; }
  /// Returns the public keys that the machine got for the job, one per line.
  const std::string& keys() const { return keys_; }

 private:
  FreshMachine(ApiClient& client, Job job, const KeyPair& key, SecretFile identity);

  Result<void> AddOwnKey();
  Result<InstanceView> Create();
  Result<InstanceView> CreateWithNetwork(nlohmann::json body);
  Result<void> AwaitBoot();
  Result<void> Connect(const std::optional<SshKey>& own_key);
  Result<void> AddKeysByAgent();

  ApiClient& client_;
  const Job job_;
  const SecretFile identity_;
  std::string keys_;
  std::string network_;  ///< This is the machine's own network, which --reach needs.
  Guest guest_;
  std::optional<LeasedMachine> lease_;
  std::unique_ptr<SshSession> ssh_;
};

}  // namespace sf::cli
