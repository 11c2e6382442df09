// SPDX-License-Identifier: Apache-2.0
#include "node/http/authority.h"

#include <openssl/bn.h>
#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <array>
#include <chrono>
#include <ctime>
#include <utility>
#include <vector>

#include "node/base/check.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/http/openssl_handle.h"

namespace sf::http {
namespace {

using std::chrono::days;
using std::chrono::seconds;

constexpr days kAuthorityLifetime{3650};
constexpr days kCertificateLifetime{365};
constexpr days kSharedLifetime{36500};
/// The clocks of nodes may differ.
constexpr seconds kBackdated{3600};
constexpr std::size_t kSubjectMarkBytes = 4;

struct Signer {
  X509* certificate;
  EVP_PKEY* key;
};

/// By their number in OpenSSL, with their value as in its configuration files.
using Extensions = std::vector<std::pair<int, std::string>>;

void AddToSubject(X509* certificate, const char* field, const std::string& text) {
  SF_CHECK(X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), field, MBSTRING_UTF8,
                                      reinterpret_cast<const unsigned char*>(text.c_str()), -1, -1,
                                      0) == 1);
}

Certificate BeginCertificate(const std::string& name, days lifetime, EVP_PKEY* key) {
  Certificate certificate(X509_new());
  SF_CHECK(certificate != nullptr && X509_set_version(certificate.get(), X509_VERSION_3) == 1);
  const std::unique_ptr<BIGNUM, decltype(&BN_free)> serial(BN_new(), &BN_free);
  SF_CHECK(BN_rand(serial.get(), 127, BN_RAND_TOP_ANY, BN_RAND_BOTTOM_ANY) == 1);
  BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate.get()));
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), -kBackdated.count());
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), seconds(lifetime).count());
  AddToSubject(certificate.get(), "O", "Shaken Fist");
  AddToSubject(certificate.get(), "CN", name);
  SF_CHECK(X509_set_pubkey(certificate.get(), key) == 1);
  return certificate;
}

void Sign(X509* certificate, const Signer& signer, const Extensions& extensions) {
  X509_set_issuer_name(certificate, X509_get_subject_name(signer.certificate));
  X509V3_CTX context;
  X509V3_set_ctx(&context, signer.certificate, certificate, nullptr, nullptr, 0);
  for (const auto& [kind, value] : extensions) {
    X509_EXTENSION* const extension = X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str());
    SF_CHECK(extension != nullptr && X509_add_ext(certificate, extension, -1) == 1);
    X509_EXTENSION_free(extension);
  }
  SF_CHECK(X509_sign(certificate, signer.key, EVP_sha256()) > 0);
}

PrivateKey MakeKey() {
  PrivateKey key(EVP_EC_gen("P-256"));
  SF_CHECK(key != nullptr);
  return key;
}

std::string TextOf(const Bio& bio) {
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

CertifiedKey ToPem(X509* certificate, EVP_PKEY* key) {
  const Bio certificate_text(BIO_new(BIO_s_mem()));
  const Bio key_text(BIO_new(BIO_s_mem()));
  SF_CHECK(PEM_write_bio_X509(certificate_text.get(), certificate) == 1);
  SF_CHECK(PEM_write_bio_PrivateKey(key_text.get(), key, nullptr, nullptr, 0, nullptr, nullptr) ==
           1);
  return {TextOf(certificate_text), TextOf(key_text)};
}

Result<Certificate> ReadCertificate(const std::string& text) {
  Certificate certificate(PEM_read_bio_X509(ToBio(text).get(), nullptr, nullptr, nullptr));
  if (certificate) return certificate;
  return Fail(Code::kInvalid, "not a PEM certificate: {}", TakeOpenSslError());
}

/// `usage`: as in OpenSSL's configuration files.
CertifiedKey CreateSelfSigned(const std::string& name, days lifetime, const std::string& usage) {
  const PrivateKey key = MakeKey();
  const Certificate certificate = BeginCertificate(name, lifetime, key.get());
  // During a rotation two of them are trusted, and TLS libraries find an issuer by its subject.
  AddToSubject(certificate.get(), "OU", RandomHex(kSubjectMarkBytes));
  Sign(certificate.get(), {certificate.get(), key.get()},
       {{NID_basic_constraints, "critical,CA:TRUE"},
        {NID_key_usage, "critical," + usage},
        {NID_subject_key_identifier, "hash"}});
  return ToPem(certificate.get(), key.get());
}

}  // namespace

CertifiedKey CreateAuthority(const std::string& name) {
  return CreateSelfSigned(name, kAuthorityLifetime, "keyCertSign,cRLSign");
}

CertifiedKey CreateSharedIdentity(const std::string& name) {
  return CreateSelfSigned(name, kSharedLifetime, "digitalSignature,keyCertSign");
}

Result<CertifiedKey> IssueCertificate(const CertifiedKey& authority, const std::string& name,
                                      const std::string& ip, const std::string& host,
                                      Lifetime lifetime, const std::vector<std::string>& more_ips) {
  std::string ips = ip;
  for (const std::string& more : more_ips) ips += ",IP:" + more;
  const Certificate issuer = TRY(ReadCertificate(authority.certificate));
  const PrivateKey issuers_key(
      PEM_read_bio_PrivateKey(ToBio(authority.key).get(), nullptr, nullptr, nullptr));
  if (!issuers_key) {
    return Fail(Code::kInvalid, "not a PEM private key: {}", TakeOpenSslError());
  }
  const PrivateKey key = MakeKey();
  const Certificate certificate = BeginCertificate(name, kCertificateLifetime, key.get());
  if (lifetime == Lifetime::kOfAuthority) {
    X509_set1_notBefore(certificate.get(), X509_get0_notBefore(issuer.get()));
    X509_set1_notAfter(certificate.get(), X509_get0_notAfter(issuer.get()));
  }
  Sign(certificate.get(), {issuer.get(), issuers_key.get()},
       {{NID_basic_constraints, "critical,CA:FALSE"},
        {NID_key_usage, "critical,digitalSignature"},
        {NID_ext_key_usage, "serverAuth"},
        {NID_subject_key_identifier, "hash"},
        {NID_authority_key_identifier, "keyid:always"},
        {NID_subject_alt_name, fmt::format("IP:{},IP:127.0.0.1,DNS:{},DNS:localhost{}", ips, name,
                                           host.empty() || host == name ? "" : ",DNS:" + host)}});
  return ToPem(certificate.get(), key.get());
}

Result<std::string> Fingerprint(const std::string& certificate) {
  const Certificate read = TRY(ReadCertificate(certificate));
  std::array<unsigned char, 32> digest;
  SF_CHECK(X509_digest(read.get(), EVP_sha256(), digest.data(), nullptr) == 1);
  return ToHex(digest);
}

Result<std::int64_t> CreationTime(const std::string& certificate) {
  const Certificate read = TRY(ReadCertificate(certificate));
  std::tm valid_from = {};
  if (ASN1_TIME_to_tm(X509_get0_notBefore(read.get()), &valid_from) != 1)
    return Fail(Code::kInvalid, "the certificate has no valid time: {}", TakeOpenSslError());
  return ::timegm(&valid_from) + kBackdated.count();
}

}  // namespace sf::http
