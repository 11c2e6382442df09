// SPDX-License-Identifier: Apache-2.0
#include "node/http/tls.h"

#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <array>
#include <csignal>
#include <ctime>
#include <utility>
#include <vector>

#include "node/base/check.h"
#include "node/base/host_name.h"
#include "node/http/openssl_handle.h"

namespace sf::http {
namespace {

/// For TLS 1.2; those of 1.3 are all good. With these, a recorded connection stays secret even if
/// the certificate's key is stolen.
constexpr const char* kCiphers = "ECDHE+AESGCM:ECDHE+CHACHA20";

/// Prevents a prompt for the pass phrase on the terminal.
int NoPassPhrase(char*, int, int, void*) { return 0; }

/// All certificates in `pem`, at least one.
Result<std::vector<Certificate>> ReadCertificates(const Pem& pem) {
  const Bio bio = ToBio(pem.text);
  std::vector<Certificate> certificates;
  while (auto* const read = PEM_read_bio_X509(bio.get(), nullptr, NoPassPhrase, nullptr)) {
    certificates.emplace_back(read);
  }
  const bool at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  const std::string cause = TakeOpenSslError();
  if (!at_end)
    return Fail(Code::kInvalid, "{} contains an invalid certificate: {}", pem.name, cause);
  if (certificates.empty()) {
    return Fail(Code::kInvalid, "{} contains no PEM certificate", pem.name);
  }
  return certificates;
}

Result<PrivateKey> ReadKey(const Pem& pem) {
  PrivateKey key(PEM_read_bio_PrivateKey(ToBio(pem.text).get(), nullptr, NoPassPhrase, nullptr));
  if (key) return key;
  return Fail(Code::kInvalid, "{} contains no unencrypted PEM private key: {}", pem.name,
              TakeOpenSslError());
}

/// An invalid time counts as long ago.
std::chrono::system_clock::time_point ExpiryOf(const X509* certificate) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &parts) != 1) return {};
  return std::chrono::system_clock::from_time_t(::timegm(&parts));
}

std::string PublicKeyOf(const X509* certificate) {
  unsigned char* bytes = nullptr;
  const int size = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &bytes);
  SF_CHECK(size > 0);
  std::array<unsigned char, 32> digest;
  SF_CHECK(EVP_Digest(bytes, static_cast<std::size_t>(size), digest.data(), nullptr, EVP_sha256(),
                      nullptr) == 1);
  OPENSSL_free(bytes);
  std::array<unsigned char, 4 * (digest.size() / 3 + 1) + 1> text;
  EVP_EncodeBlock(text.data(), digest.data(), digest.size());
  return std::string("sha256//") + reinterpret_cast<const char*>(text.data());
}

std::string FirstHostName(const X509* certificate) {
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names(
      static_cast<GENERAL_NAMES*>(
          X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
      &GENERAL_NAMES_free);
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* const entry = sk_GENERAL_NAME_value(names.get(), i);
    if (entry->type != GEN_DNS) continue;
    std::string name(reinterpret_cast<const char*>(ASN1_STRING_get0_data(entry->d.dNSName)),
                     static_cast<std::size_t>(ASN1_STRING_length(entry->d.dNSName)));
    if (IsHostName(name)) return name;
  }
  return {};
}

/// OpenSSL escapes all bytes that are not printable.
std::string SubjectOf(const X509* certificate) {
  std::array<char, 256> text = {};
  X509_NAME_oneline(X509_get_subject_name(certificate), text.data(), static_cast<int>(text.size()));
  return text.data();
}

/// Removes the issuer of `certificate` from `authorities`, and returns it. If it is there in a
/// renewed form as well, the one that lasts longer counts.
Certificate TakeIssuer(X509* certificate, std::vector<Certificate>& authorities) {
  Certificate issuer;
  for (Certificate& each : authorities) {
    if (!each || X509_check_issued(each.get(), certificate) != X509_V_OK) continue;
    if (!issuer || ExpiryOf(each.get()) > ExpiryOf(issuer.get())) issuer.swap(each);
    each.reset();
  }
  return issuer;
}

void Restrict(SSL_CTX* context) {
  SF_CHECK(SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1);
  SF_CHECK(SSL_CTX_set_cipher_list(context, kCiphers) == 1);
  // A missing close_notify is no error, because requests contain their length.
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE |
                                   SSL_OP_PRIORITIZE_CHACHA | SSL_OP_IGNORE_UNEXPECTED_EOF);
  // Idle connections keep no buffers. The output of others may have grown, and so have moved,
  // before the rest of it is written.
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                SSL_MODE_RELEASE_BUFFERS);
  // Sessions are resumed by tickets, which the clients store.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SF_CHECK(SSL_CTX_set_num_tickets(context, 1) == 1);
}

}  // namespace

void TlsSession::Free::operator()(ssl_st* session) const { SSL_free(session); }
void TlsServer::Free::operator()(ssl_ctx_st* context) const { SSL_CTX_free(context); }

Progress TlsSession::Handshake() {
  ERR_clear_error();
  return Outcome(SSL_accept(session_.get()), 0);
}

Progress TlsSession::Read(char* bytes, std::size_t size) {
  ERR_clear_error();
  std::size_t count = 0;
  const int result = SSL_read_ex(session_.get(), bytes, size, &count);
  return Outcome(result, count);
}

Progress TlsSession::Write(std::string_view bytes) {
  ERR_clear_error();
  std::size_t count = 0;
  const int result = SSL_write_ex(session_.get(), bytes.data(), bytes.size(), &count);
  return Outcome(result, count);
}

bool TlsSession::HasBuffered() const { return SSL_pending(session_.get()) > 0; }

void TlsSession::End() {
  if (std::exchange(broken_, true) || SSL_is_init_finished(session_.get()) == 0) return;
  ERR_clear_error();
  SSL_shutdown(session_.get());
}

Progress TlsSession::Outcome(int result, std::size_t bytes) {
  using State = Progress::State;
  if (result > 0) return {State::kDone, bytes};
  switch (SSL_get_error(session_.get(), result)) {
    case SSL_ERROR_WANT_READ: return {State::kWaitsToRead};
    case SSL_ERROR_WANT_WRITE: return {State::kWaitsToWrite};
    case SSL_ERROR_ZERO_RETURN: return {State::kEnded};
    default: break;
  }
  broken_ = true;
  if (ERR_peek_last_error() == 0) return {State::kEnded};  // closed without close_notify, or reset
  return {State::kFailed, 0, TakeOpenSslError()};
}

Result<void> TlsServer::Use(const Pem& chain, const Pem& key) {
  // OpenSSL may write to a closed connection. The signal would end this process.
  std::signal(SIGPIPE, SIG_IGN);
  Context made = TRY(Make(chain, key));
  SSL_CTX_callback_ctrl(made.context.get(), SSL_CTRL_SET_TLSEXT_SERVERNAME_CB,
                        reinterpret_cast<void (*)()>(&ChooseIdentity));
  SSL_CTX_set_tlsext_servername_arg(made.context.get(), this);
  context_.Write(std::move(made));
  return {};
}

Result<void> TlsServer::UsePublic(const Pem& chain, const Pem& key) {
  public_.Write(TRY(Make(chain, key)));
  return {};
}

bool TlsServer::IsPublicName(const std::string& name) const {
  const auto identity = public_.Read();
  return identity->context && X509_check_host(SSL_CTX_get0_certificate(identity->context.get()),
                                              name.c_str(), name.size(), 0, nullptr) == 1;
}

int TlsServer::ChooseIdentity(ssl_st* session, int* /*alert*/, void* server) {
  const auto* const self = static_cast<const TlsServer*>(server);
  const char* const name = SSL_get_servername(session, TLSEXT_NAMETYPE_host_name);
  if (name == nullptr || !self->IsPublicName(name)) return SSL_TLSEXT_ERR_NOACK;
  SSL_set_SSL_CTX(session, self->public_.Read()->context.get());
  return SSL_TLSEXT_ERR_OK;
}

Result<TlsServer::Context> TlsServer::Make(const Pem& chain, const Pem& key) {
  ERR_clear_error();
  const auto certificates = TRY(ReadCertificates(chain));
  const PrivateKey private_key = TRY(ReadKey(key));
  Context made;
  made.context.reset(SSL_CTX_new(TLS_server_method()));
  SSL_CTX* const context = made.context.get();
  SF_CHECK(context != nullptr);
  Restrict(context);
  bool usable = SSL_CTX_use_certificate(context, certificates.front().get()) == 1;
  for (std::size_t i = 1; i < certificates.size(); ++i) {
    usable = usable && SSL_CTX_add1_chain_cert(context, certificates[i].get()) == 1;
  }
  if (!usable) {
    return Fail(Code::kInvalid, "{} contains an unusable certificate: {}", chain.name,
                TakeOpenSslError());
  }
  if (SSL_CTX_use_PrivateKey(context, private_key.get()) != 1 ||
      SSL_CTX_check_private_key(context) != 1) {
    return Fail(Code::kInvalid, "the key in {} does not match the certificate in {}: {}", key.name,
                chain.name, TakeOpenSslError());
  }
  made.expires = ExpiryOf(certificates.front().get());
  made.public_key = PublicKeyOf(certificates.front().get());
  made.name = FirstHostName(certificates.front().get());
  return made;
}

std::unique_ptr<TlsSession> TlsServer::Accept(int descriptor) const {
  SSL* const session = SSL_new(context_.Read()->context.get());
  SF_CHECK(session != nullptr && SSL_set_fd(session, descriptor) == 1);
  return std::unique_ptr<TlsSession>(new TlsSession(session));
}

bool TlsServer::IsFor(const std::string& ip) const {
  const auto context = context_.Read();
  return X509_check_ip_asc(SSL_CTX_get0_certificate(context->context.get()), ip.c_str(), 0) == 1;
}

Result<void> CheckAuthorities(const Pem& authorities) {
  ERR_clear_error();
  TRY(ReadCertificates(authorities));
  return {};
}

Result<CertificateEnd> FirstEnd(const Pem& chain, const std::string& authorities) {
  ERR_clear_error();
  auto certificates = TRY(ReadCertificates(chain));
  if (auto trusted = ReadCertificates({"", authorities})) {
    while (Certificate issuer = TakeIssuer(certificates.back().get(), *trusted))
      certificates.push_back(std::move(issuer));
  }
  CertificateEnd first{ExpiryOf(certificates.front().get())};
  for (const Certificate& each : certificates) {
    if (ExpiryOf(each.get()) < first.time) first = {ExpiryOf(each.get()), SubjectOf(each.get())};
  }
  return first;
}

Result<std::string> PublicKeysIn(const Pem& pem) {
  ERR_clear_error();
  std::string keys;
  for (const Certificate& each : TRY(ReadCertificates(pem)))
    keys += (keys.empty() ? "" : ";") + PublicKeyOf(each.get());
  return keys;
}

}  // namespace sf::http
