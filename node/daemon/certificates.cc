// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/certificates.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <chrono>
#include <vector>

#include "net/host_ipv6.h"
#include "node/base/file.h"
#include "node/base/host_name.h"
#include "node/base/log.h"
#include "node/base/text.h"
#include "node/http/authority.h"
#include "node/http/tls.h"
#include "node/options/late_network.h"
#include "node/process/child_process.h"

namespace sf {
namespace {

using Clock = std::chrono::system_clock;

constexpr std::chrono::days kExpiresSoon{14};

std::string ToDate(Clock::time_point time) {
  return fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(Clock::to_time_t(time)));
}

constexpr std::chrono::days kRenewBefore{30};
constexpr std::string_view kAuthoritySetting = "authority";

/// Returns the IPv6 addresses at which clients call the API.
std::vector<std::string> ApiIpv6Addresses(const Config& config) {
  std::vector<std::string> addresses;
  for (const std::string& text : config.api_addresses) {
    const auto address = Ipv6Address::Parse(text);
    if (!address) continue;
    if (*address != Ipv6Address()) {
      addresses.push_back(text);
    } else if (const auto own =
                   net::PublicIpv6Address(DetectUplink(config, {config.node_egress_nic}).nic)) {
      addresses.push_back(ToString(*own));
    }
  }
  return addresses;
}

bool IsGood(const std::filesystem::path& path, const Config& config) {
  const auto text = ReadSecret(path);
  http::TlsServer server;
  const auto is_named = [&server](const std::string& ip) { return server.IsFor(ip); };
  return text && server.Use({path, *text}, {path, *text}) && is_named(config.node_ip) &&
         std::ranges::all_of(ApiIpv6Addresses(config), is_named) &&
         server.expires() - std::chrono::system_clock::now() > kRenewBefore;
}

/// Every daemon without a certificate of its own uses the authority if this setting exists.
constexpr const char* kAutomaticHttps = "automatic_https";

/// This file marks the node's certificate as adopted. The daemon cannot write its options.
std::filesystem::path AdoptionPath(const Config& config) {
  return config.storage_path / "certificates/automatic";
}

void UseNodeCertificate(Config& config) {
  config.api_tls_cert = config.api_tls_key = NodeCertificatePath(config.storage_path);
  if (config.api_tls_ca.empty()) config.api_tls_ca = AuthorityPath(config.storage_path);
}

Result<void> Issue(const Config& config, const http::CertifiedKey& authority) {
  const auto path = NodeCertificatePath(config.storage_path);
  auto name = RunChild({"hostname", "--fqdn"}, {});
  if (!name) name = RunChild({"hostname"}, {});
  const std::string host(Trimmed(name.value_or("")));
  const http::CertifiedKey made = TRY(http::IssueCertificate(
      authority, config.node_name, config.node_ip, IsHostName(host) ? host : "",
      http::Lifetime::kYear, ApiIpv6Addresses(config)));
  // Includes the authority, because a joining machine recognises the node by it. A single file, so
  // that key and certificate are replaced together.
  TRY(WriteWhole(path, made.key + made.certificate + authority.certificate, Readable::kByOwner,
                 Durability::kLasting));
  log::Info("this node has a new certificate file={}", path.string());
  return {};
}

}  // namespace

Certificates::Certificates(const Config& config)
    : certificate_path_(config.api_tls_cert),
      key_path_(config.api_tls_key),
      authorities_path_(config.api_tls_ca),
      public_folder_(config.api_public_cert),
      node_ip_(config.node_ip),
      port_(config.api_port) {}

Result<std::unique_ptr<Certificates>> Certificates::Read(const Config& config) {
  auto certificates = std::unique_ptr<Certificates>(new Certificates(config));
  TRY(certificates->ReadCertificate());
  TRY(certificates->ReadAuthorities());
  certificates->ReadPublicCertificate();
  certificates->NoteExpiry();
  return certificates;
}

bool Certificates::Refresh() {
  const auto changed = ReadCertificate();
  if (!changed) log::Warn("the API keeps its certificate error={}", changed.error().message);
  if (const auto done = ReadAuthorities(); !done) {
    log::Warn("the authorities stay what they were error={}", done.error().message);
  }
  ReadPublicCertificate();
  if (!public_problem_.empty())
    log::Warn("API_PUBLIC_CERT is not loaded error={}", public_problem_);
  NoteExpiry();
  Report(changed.value_or(false));
  return changed.value_or(false);
}

// Compares the content and not the file's time, because a copy may keep the time of its original.
Result<bool> Certificates::ReadCertificate() {
  if (!speaks_tls()) return false;
  std::string certificate = TRY(ReadWhole(certificate_path_));
  std::string key = TRY(ReadSecret(key_path_));
  if (certificate == certificate_ && key == key_) return false;
  TRY(server_.Use({"API_TLS_CERT " + certificate_path_, certificate},
                  {"API_TLS_KEY " + key_path_, key}));
  certificate_ = std::move(certificate);
  key_ = std::move(key);
  return true;
}

Result<void> Certificates::ReadAuthorities() {
  if (authorities_path_.empty()) return {};
  std::string text = TRY(ReadWhole(authorities_path_));
  if (text == *authorities_.Read()) return {};
  TRY(http::CheckAuthorities({"API_TLS_CA " + authorities_path_, text}));
  authorities_.Write(std::move(text));
  return {};
}

Result<void> Certificates::UsePublicCertificate() {
  if (!speaks_tls()) return Fail(Code::kInvalid, "API_PUBLIC_CERT needs API_TLS_CERT as well");
  const std::string chain_path = public_folder_ + "/fullchain.pem";
  const std::string key_path = public_folder_ + "/privkey.pem";
  std::string chain = TRY(ReadWhole(chain_path));
  if (!chain.empty() && chain == public_chain_) return {};
  const std::string key = TRY(ReadSecret(key_path));
  TRY(server_.UsePublic({chain_path, chain}, {key_path, key}));
  public_chain_ = std::move(chain);
  return {};
}

void Certificates::ReadPublicCertificate() {
  if (public_folder_.empty()) return;
  const auto used = UsePublicCertificate();
  public_problem_ = used ? "" : used.error().message;
}

std::string Certificates::PublicUrl() const {
  const std::string name = server_.public_name();
  return name.empty() ? "" : fmt::format("https://{}:{}", name, port_);
}

void Certificates::NoteExpiry() {
  if (!speaks_tls()) return;
  http::CertificateEnd first = http::FirstEnd({certificate_path_, certificate_}, *authorities())
                                   .value_or(http::CertificateEnd());
  std::string of;
  if (const auto other = http::FirstEnd({public_folder_, public_chain_});
      other && other->time < first.time) {
    first = *other;
    of = "the public certificate";
  }
  if (!first.authority.empty()) of = "the CA " + first.authority;
  expiry_.Write({first.time, of});
}

std::string Certificates::Concern() const {
  if (!speaks_tls()) return {};
  if (!server_.IsFor(node_ip_)) {
    return fmt::format("it is not valid for {}, so other nodes will reject it", node_ip_);
  }
  const Expiry first = expiry();
  const auto left = first.time - Clock::now();
  if (left >= kExpiresSoon) return {};
  return (first.of.empty() ? "it" : first.of) +
         (left.count() > 0 ? " expires soon" : " has expired");
}

void Certificates::Report(bool fresh) {
  if (!speaks_tls()) return;
  if (fresh) {
    log::Info("the API speaks HTTPS certificate={} expires={}", certificate_path_,
              ToDate(server_.expires()));
  }
  const auto today = std::chrono::floor<std::chrono::days>(Clock::now());
  const std::string concern = Concern();
  if (concern.empty() || (!fresh && today == concern_reported_)) return;
  concern_reported_ = today;
  log::Warn("the API's certificate should be renewed: {} certificate={} expires={}", concern,
            certificate_path_, ToDate(expiry().time));
}

void Certificates::AddMetrics(Metrics& metrics) const {
  if (!speaks_tls()) return;
  metrics.Gauge("shakenfist_api_certificate_expiry_timestamp_seconds",
                "When the first certificate in the chains of the API expires, since 1970.", [this] {
                  return std::chrono::duration<double>(expiry().time.time_since_epoch()).count();
                });
}

std::filesystem::path NodeCertificatePath(const std::filesystem::path& storage) {
  return storage / "certificates/node.pem";
}

std::filesystem::path AuthorityPath(const std::filesystem::path& storage) {
  return storage / "certificates/authority.pem";
}

Result<void> CreateAuthority(const Config& config, store::Store& store) {
  const http::CertifiedKey made = http::CreateAuthority(config.zone);
  TRY(store.cluster.GetOrMake(kAuthoritySetting, made.key + made.certificate));
  return store.cluster.Set(kAutomaticHttps, "1");
}

Result<bool> HasAuthority(store::Store& store) {
  const auto found = store.cluster.Get(kAuthoritySetting);
  if (!found && found.error().code != Code::kNotFound) return std::unexpected(found.error());
  return found.has_value();
}

Result<std::string> AuthorityFingerprint(const std::filesystem::path& storage) {
  return http::Fingerprint(TRY(ReadWhole(AuthorityPath(storage))));
}

Result<void> TrustAuthority(const Config& config, const store::SharedSecret& authority) {
  const auto path = AuthorityPath(config.storage_path);
  const std::string certificates = store::CertificatesOf(authority);
  if (ReadWhole(path) == certificates) return {};
  std::error_code ignored;
  std::filesystem::create_directory(path.parent_path(), ignored);
  return WriteWhole(path, certificates, Readable::kByAll, Durability::kLasting);
}

Result<void> EnsureNodeCertificate(const Config& config, store::Store& store) {
  const auto path = NodeCertificatePath(config.storage_path);
  if (config.api_tls_cert != path) return {};
  const store::SharedSecret authority = TRY(store::ReadSharedSecrets(store.database)).authority;
  if (authority.used.empty())
    return Fail(Code::kNotFound, "the cluster has no certificate authority");
  TRY(TrustAuthority(config, authority));
  const std::string issuer = store::CertificatesOf({authority.used});
  if (ReadWhole(path).value_or("").ends_with(issuer) && IsGood(path, config)) return {};
  return Issue(config, {issuer, authority.used});
}

Result<bool> AdoptCertificate(Config& config, store::Store& store) {
  if (!config.api_tls_cert.empty() || TRY(store.cluster.GetOrEmpty(kAutomaticHttps)).empty())
    return false;
  UseNodeCertificate(config);
  TRY(EnsureNodeCertificate(config, store));
  TRY(WriteWhole(AdoptionPath(config), "", Readable::kByAll, Durability::kLasting));
  return true;
}

void RecallCertificate(Config& config) {
  if (config.api_tls_cert.empty() && Exists(AdoptionPath(config))) UseNodeCertificate(config);
}

Result<void> RenewNodeCertificate(const Config& config, store::Store& store) {
  const auto path = NodeCertificatePath(config.storage_path);
  if (config.api_tls_cert != path || IsGood(path, config)) return {};
  return EnsureNodeCertificate(config, store);
}

}  // namespace sf
