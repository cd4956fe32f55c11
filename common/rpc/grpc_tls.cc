#include "common/rpc/grpc_tls.h"

#include <grpc/grpc_security.h>
#include <grpc/support/log.h>
#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_certificate_verifier.h>
#include <grpcpp/security/tls_credentials_options.h>

#include <atomic>
#include <cstdio>

namespace borealis::rpc {
namespace {

// What gRPC asks at each handshake whether there are new files.
struct Fetcher {
  std::shared_ptr<const tls::Credentials> credentials;
  std::atomic<uint64_t> given{0};  // generation
};

// gRPC serialises these calls.
grpc_ssl_certificate_config_reload_status Fetch(void* data,
                                                grpc_ssl_server_certificate_config** config) {
  auto* fetcher = static_cast<Fetcher*>(data);
  const auto material = fetcher->credentials->current();
  if (fetcher->given.exchange(material->generation) == material->generation) {
    return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
  }
  const grpc_ssl_pem_key_cert_pair pair{material->key_pem.c_str(),
                                        material->certificate_pem.c_str()};
  *config = grpc_ssl_server_certificate_config_create(material->ca_pem.c_str(), &pair, 1);
  return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW;
}

// gRPC's C++ credentials of a server read their files once. Its C interface asks anew at each
// handshake: this class hands that through.
class ReloadingCredentials final : public grpc::ServerCredentials {
 public:
  explicit ReloadingCredentials(std::shared_ptr<const tls::Credentials> credentials) {
    fetcher_.credentials = std::move(credentials);
    grpc_ssl_server_credentials_options* options =
        grpc_ssl_server_credentials_create_options_using_config_fetcher(
            GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY, Fetch, &fetcher_);
    credentials_ = grpc_ssl_server_credentials_create_with_options(options);
  }
  ~ReloadingCredentials() override { grpc_server_credentials_release(credentials_); }

  void SetAuthMetadataProcessor(const std::shared_ptr<grpc::AuthMetadataProcessor>&) override {}

 private:
  int AddPortToServer(const std::string& address, grpc_server* server) override {
    return grpc_server_add_http2_port(server, address.c_str(), credentials_);
  }

  Fetcher fetcher_;
  grpc_server_credentials* credentials_ = nullptr;
};

Result<pki::Identity> IdentityIn(const std::vector<grpc::string_ref>& uris) {
  std::string found;
  for (const grpc::string_ref& uri : uris) {
    const std::string text(uri.data(), uri.size());
    if (!text.starts_with(pki::kUriScheme)) continue;
    if (!found.empty()) {
      return Status(Code::kUnauthenticated, "the certificate names two identities");
    }
    found = text;
  }
  if (found.empty()) {
    return Status(Code::kUnauthenticated, "the certificate names no borealis:// identity");
  }
  auto identity = pki::ParseIdentity(found);
  if (!identity.ok()) return Status(Code::kUnauthenticated, identity.status().message());
  return identity;
}

// gRPC only says "certificate verify failed": so the chain is judged here, in words.
class ServerCheck final : public grpc::experimental::ExternalCertificateVerifier {
 public:
  explicit ServerCheck(std::shared_ptr<const tls::Material> material)
      : material_(std::move(material)) {}

  bool Verify(grpc::experimental::TlsCustomVerificationCheckRequest* request,
              std::function<void(grpc::Status)>, grpc::Status* status) override {
    const Status checked = Check(*request);
    *status = checked.ok() ? grpc::Status::OK
                           : grpc::Status(grpc::StatusCode::UNAUTHENTICATED, checked.message());
    return true;
  }
  void Cancel(grpc::experimental::TlsCustomVerificationCheckRequest*) override {}

 private:
  Status Check(const grpc::experimental::TlsCustomVerificationCheckRequest& request) const {
    const grpc::string_ref chain = request.peer_cert_full_chain();
    ASSIGN_OR_RETURN(const pki::Identity peer,
                     tls::JudgeServer(*material_, std::string(chain.data(), chain.size())));
    const ClusterId own = material_->identity.cluster;
    if (peer.cluster != own) {
      return Status(Code::kUnauthenticated, pki::ToText(peer) + " is of cluster " +
                                                peer.cluster.ToString() + ", and this is cluster " +
                                                own.ToString());
    }
    if (peer.role == "member" || peer.role == "writer" || peer.role == "backup")
      return Status::Ok();
    return Status(Code::kUnauthenticated,
                  "the certificate is of " + pki::ToText(peer) + ", no member and no writer");
  }

  const std::shared_ptr<const tls::Material> material_;
};

void Log(gpr_log_func_args* line) {
  const std::string_view text = line->message;
  // At each connection: names of hosts do not count here.
  if (text.find("No match found for server name") != std::string_view::npos) return;
  std::fprintf(stderr, "%s %s grpc %s\n", env::FormatWallTime(env::SystemClock().Wall()).c_str(),
               line->severity == GPR_LOG_SEVERITY_ERROR ? "warning" : "info",
               ExplainTls(line->message).c_str());
}

}  // namespace

std::shared_ptr<grpc::ServerCredentials> MakeServerCredentials(
    std::shared_ptr<const tls::Credentials> credentials) {
  return std::make_shared<ReloadingCredentials>(std::move(credentials));
}

std::shared_ptr<grpc::ChannelCredentials> MakeChannelCredentials(
    std::shared_ptr<const tls::Material> material) {
  namespace ge = grpc::experimental;
  ge::TlsChannelCredentialsOptions options;
  options.set_certificate_provider(std::make_shared<ge::StaticDataCertificateProvider>(
      material->ca_pem,
      std::vector<ge::IdentityKeyCertPair>{{material->key_pem, material->certificate_pem}}));
  options.watch_root_certs();
  options.watch_identity_key_cert_pairs();
  options.set_verify_server_certs(false);  // by ServerCheck
  options.set_check_call_host(false);
  options.set_certificate_verifier(
      ge::ExternalCertificateVerifier::Create<ServerCheck>(std::move(material)));
  return ge::TlsCredentials(options);
}

Result<pki::Identity> CallerOf(const grpc::AuthContext& context) {
  if (!context.IsPeerAuthenticated()) {
    return Status(Code::kUnauthenticated, "the caller showed no certificate");
  }
  return IdentityIn(context.FindPropertyValues(GRPC_PEER_URI_PROPERTY_NAME));
}

std::string ExplainTls(const std::string& text) {
  struct Known {
    const char* part;
    const char* words;
  };
  static constexpr Known kKnown[] = {
      {"certificate verify failed",
       "a peer's certificate was refused: expired, not valid yet, or not signed by this cluster's "
       "CA"},
      {"did not return a certificate", "a peer showed no certificate"},
      {"wrong version number", "the other side does not speak TLS (--tls-dir)"},
  };
  for (const Known& known : kKnown) {
    if (text.find(known.part) != std::string::npos) return std::string(known.words) + ": " + text;
  }
  return text;
}

void TameGrpcLog() {
  gpr_set_log_function(Log);
}

}  // namespace borealis::rpc
