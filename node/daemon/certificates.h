// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <memory>
#include <string>

#include "node/base/metrics.h"
#include "node/base/published.h"
#include "node/base/result.h"
#include "node/http/tls.h"
#include "node/options/config.h"
#include "node/store/nodes/shared_secrets.h"
#include "node/store/store.h"

namespace sf {

/// The files that the options API_TLS_… name. They are read again when they change, so certificates
/// can be renewed without a restart.
///
/// Thread: worker, one at a time; any for server(), authorities(), PublicUrl() and expiry().
class Certificates {
 public:
  /// kInvalid, with the file's name, if it is missing or damaged, or if others can read the key.
  static Result<std::unique_ptr<Certificates>> Read(const Config& config);

  /// Loads changed files. Errors are logged, and the old content stays in use. True: new
  /// connections get another certificate from now on.
  bool Refresh();

  /// Null: the API is plain HTTP.
  const http::TlsServer* server() const { return speaks_tls() ? &server_ : nullptr; }
  /// PEM; empty: the system's.
  std::shared_ptr<const std::string> authorities() const { return authorities_.Read(); }

  /// Commands on this host recognise the API by it. Empty if the API is plain HTTP.
  std::string public_key() const { return speaks_tls() ? server_.public_key() : ""; }

  /// The URL with the name in API_PUBLIC_CERT, or an empty text.
  std::string PublicUrl() const;
  /// Why the files in API_PUBLIC_CERT cannot be used, or an empty text. The node runs without them.
  const std::string& public_problem() const { return public_problem_; }

  struct Expiry {
    std::chrono::system_clock::time_point time = {};
    std::string of = {};  ///< such as "the public certificate"; empty: the node's own
  };
  /// The earliest end of any certificate in both chains.
  Expiry expiry() const { return *expiry_.Read(); }

  /// A problem that the operator should solve, although the certificate still works; empty if there
  /// is none.
  std::string Concern() const;

  /// Logs the API's certificate if it is `fresh`, and once a day any concern.
  void Report(bool fresh);
  void AddMetrics(Metrics& metrics) const;

 private:
  explicit Certificates(const Config& config);

  bool speaks_tls() const { return !certificate_path_.empty(); }
  /// Returns whether it has changed.
  Result<bool> ReadCertificate();
  Result<void> ReadAuthorities();
  Result<void> UsePublicCertificate();
  void ReadPublicCertificate();
  void NoteExpiry();

  const std::string certificate_path_;
  const std::string key_path_;
  const std::string authorities_path_;
  const std::string public_folder_;
  const std::string node_ip_;
  const int port_;
  http::TlsServer server_;
  std::string certificate_;  ///< the one in use
  std::string key_;
  std::string public_chain_;
  std::string public_problem_;
  Published<Expiry> expiry_;
  Published<std::string> authorities_;
  std::chrono::sys_days concern_reported_;
};

// The cluster's own certificate authority, which `setup` or `bootstrap-system-key` creates. Its key
// is in the database, so that every node can issue and renew its own certificate.

/// The file of this node's certificate and its key.
std::filesystem::path NodeCertificatePath(const std::filesystem::path& storage);
/// The file of the authority's certificate, which every user may read.
std::filesystem::path AuthorityPath(const std::filesystem::path& storage);

/// Creates the authority unless there is one.
Result<void> CreateAuthority(const Config& config, store::Store& store);

Result<bool> HasAuthority(store::Store& store);
/// The fingerprint of the file at AuthorityPath().
Result<std::string> AuthorityFingerprint(const std::filesystem::path& storage);

/// Writes the file at AuthorityPath().
Result<void> TrustAuthority(const Config& config, const store::SharedSecret& authority);

/// Issues a certificate if API_TLS_CERT is NodeCertificatePath(), and that one is missing, is for
/// another address, expires within a month, or is from another authority.
Result<void> EnsureNodeCertificate(const Config& config, store::Store& store);
/// Gives a node without API_TLS_CERT a certificate of the authority, so that a daemon joins with
/// HTTPS by starting. Clusters from before 0.7.0 are left as they are. Returns whether it did.
Result<bool> AdoptCertificate(Config& config, store::Store& store);
/// Sets the options for a certificate that was adopted earlier. It does not use the database.
void RecallCertificate(Config& config);
/// Like EnsureNodeCertificate(), for a node that stays in its cluster. Asks the database only if
/// there is a need.
Result<void> RenewNodeCertificate(const Config& config, store::Store& store);

}  // namespace sf
