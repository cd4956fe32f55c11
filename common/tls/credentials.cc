#include "common/tls/credentials.h"

#include "common/pki/openssl.h"
#include "common/tls/context.h"
#include "common/tls/words.h"

namespace borealis::tls {
namespace {

constexpr uint64_t kFileBytesMax = 1 << 20;

Result<std::string> ReadPem(env::FileSystem& files, const std::string& path) {
  auto text = files.ReadFile(path, kFileBytesMax);
  if (!text.ok()) return InvalidArgument(text.status().message());
  return std::string(*text);
}

std::shared_ptr<SSL_CTX> Share(SSL_CTX* context) {
  return std::shared_ptr<SSL_CTX>(context, SSL_CTX_free);
}

// The certificate as a peer would judge it, against the CA and the time.
Status CheckChain(const Material& material, const Files& files, env::WallTime now) {
  SSL_CTX* context = material.server.get();
  const pki::StoreContextPtr check(X509_STORE_CTX_new());
  X509* certificate = SSL_CTX_get0_certificate(context);
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  if (X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context), certificate, chain) != 1) {
    return Internal("cannot check a certificate: " + pki::LastOpensslError());
  }
  const auto seconds = std::chrono::floor<std::chrono::seconds>(now.time_since_epoch());
  X509_STORE_CTX_set_time(check.get(), 0, static_cast<time_t>(seconds.count()));
  if (X509_verify_cert(check.get()) == 1) return Status::Ok();
  const int error = X509_STORE_CTX_get_error(check.get());
  X509* wrong = X509_STORE_CTX_get_current_cert(check.get());
  ERR_clear_error();
  return InvalidArgument(files.certificate + ": " +
                         DescribeVerifyError(error, wrong, "the CA in " + files.ca));
}

}  // namespace

Files FilesIn(const std::string& directory) {
  return {env::JoinPath(directory, "tls.crt"), env::JoinPath(directory, "tls.key"),
          env::JoinPath(directory, "ca.crt")};
}

Result<std::shared_ptr<Credentials>> Credentials::Load(Files files, Purpose purpose,
                                                       env::FileSystem& file_system,
                                                       const env::Clock& clock) {
  std::shared_ptr<Credentials> credentials(
      new Credentials(std::move(files), purpose, file_system, clock));
  ASSIGN_OR_RETURN(credentials->current_, credentials->Read());
  return credentials;
}

Result<std::shared_ptr<const Credentials>> Credentials::FromPem(std::string certificate_pem,
                                                                std::string key_pem,
                                                                std::string ca_pem,
                                                                const env::Clock& clock) {
  const std::shared_ptr<Credentials> credentials(new Credentials(
      {"tls.crt", "tls.key", "ca.crt"}, Purpose::kCluster, env::PosixFileSystem(), clock));
  auto material = std::make_shared<Material>();
  material->certificate_pem = std::move(certificate_pem);
  material->key_pem = std::move(key_pem);
  material->ca_pem = std::move(ca_pem);
  RETURN_IF_ERROR(credentials->Check(material.get()));
  credentials->current_ = std::move(material);
  return std::shared_ptr<const Credentials>(credentials);
}

std::shared_ptr<const Material> Credentials::current() const {
  const std::lock_guard lock(mu_);
  return current_;
}

Result<std::shared_ptr<Material>> Credentials::Read() const {
  auto material = std::make_shared<Material>();
  ASSIGN_OR_RETURN(material->certificate_pem, ReadPem(file_system_, files_.certificate));
  ASSIGN_OR_RETURN(material->key_pem, ReadPem(file_system_, files_.key));
  if (!files_.ca.empty()) {
    ASSIGN_OR_RETURN(material->ca_pem, ReadPem(file_system_, files_.ca));
  }
  RETURN_IF_ERROR(Check(material.get()));
  return material;
}

Status Credentials::Check(Material* material) const {
  const auto info = pki::DescribeCertificate(material->certificate_pem);
  if (!info.ok()) return InvalidArgument(files_.certificate + " " + info.status().message());
  material->not_before = info->not_before;
  material->not_after = info->not_after;
  const bool cluster = purpose_ == Purpose::kCluster;
  ContextOptions options;
  options.material = material;
  options.files = &files_;
  options.mutual = cluster;
  options.server = true;
  ASSIGN_OR_RETURN(SSL_CTX * server, MakeContext(options));
  material->server = Share(server);
  const env::WallTime now = clock_.Wall();
  if (now > info->not_after) {
    return InvalidArgument(files_.certificate + ": the certificate of " + info->subject +
                           " expired at " + env::FormatWallTime(info->not_after));
  }
  if (now < info->not_before) {
    return InvalidArgument(files_.certificate + ": the certificate of " + info->subject +
                           " is valid only from " + env::FormatWallTime(info->not_before) +
                           ", and this machine's clock is at " + env::FormatWallTime(now));
  }
  if (!cluster) return Status::Ok();
  if (!info->identity.ok()) {
    return InvalidArgument(files_.certificate + ": " + info->identity.status().message());
  }
  material->identity = *info->identity;
  RETURN_IF_ERROR(CheckChain(*material, files_, now));
  options.server = false;
  ASSIGN_OR_RETURN(SSL_CTX * client, MakeContext(options));
  material->client = Share(client);
  return Status::Ok();
}

Result<bool> Credentials::Reload() {
  const std::shared_ptr<const Material> old = current();
  ASSIGN_OR_RETURN(const std::string certificate, ReadPem(file_system_, files_.certificate));
  ASSIGN_OR_RETURN(const std::string key, ReadPem(file_system_, files_.key));
  std::string ca;
  if (!files_.ca.empty()) {
    ASSIGN_OR_RETURN(ca, ReadPem(file_system_, files_.ca));
  }
  if (certificate == old->certificate_pem && key == old->key_pem && ca == old->ca_pem) return false;
  ASSIGN_OR_RETURN(std::shared_ptr<Material> material, Read());
  if (material->identity != old->identity) {
    return InvalidArgument(files_.certificate + " is now the certificate of " +
                           pki::ToUri(material->identity) + ", and this is " +
                           pki::ToUri(old->identity));
  }
  material->generation = old->generation + 1;
  const std::lock_guard lock(mu_);
  current_ = std::move(material);
  return true;
}

Result<pki::Identity> JudgeServer(const Material& material, const std::string& chain_pem) {
  const pki::BioPtr in(BIO_new_mem_buf(chain_pem.data(), static_cast<int>(chain_pem.size())));
  const pki::X509Ptr own(PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr));
  if (own == nullptr) {
    ERR_clear_error();
    return Status(Code::kUnauthenticated, "the server showed no certificate");
  }
  const pki::ChainPtr chain(sk_X509_new_null());
  while (X509* next = PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr)) {
    sk_X509_push(chain.get(), next);
  }
  ERR_clear_error();
  const pki::StoreContextPtr check(X509_STORE_CTX_new());
  X509_STORE* store = SSL_CTX_get_cert_store(material.client.get());
  if (X509_STORE_CTX_init(check.get(), store, own.get(), chain.get()) != 1 ||
      X509_STORE_CTX_set_default(check.get(), "ssl_server") != 1) {
    return Internal("cannot check a certificate: " + pki::LastOpensslError());
  }
  if (X509_verify_cert(check.get()) != 1) {
    const int error = X509_STORE_CTX_get_error(check.get());
    X509* wrong = X509_STORE_CTX_get_current_cert(check.get());
    ERR_clear_error();
    return Status(Code::kUnauthenticated, DescribeVerifyError(error, wrong, "this cluster's CA"));
  }
  const pki::CertificateInfo info = pki::DescribeCertificate(own.get());
  if (info.identity.ok()) return info.identity;
  return Status(Code::kUnauthenticated, "the certificate of " + info.subject +
                                            " is refused: " + info.identity.status().message());
}

std::string OwnProblem(const Material& material) {
  const env::WallTime now = env::SystemClock().Wall();
  if (now > material.not_after) {
    return "; our own certificate expired at " + env::FormatWallTime(material.not_after);
  }
  if (now < material.not_before) {
    return "; our own certificate is valid only from " + env::FormatWallTime(material.not_before);
  }
  return "";
}

Status CheckIsFor(const Material& material, const ClusterId& cluster, const std::string& role,
                  const std::string& id) {
  const pki::Identity wanted{cluster, role, id.empty() ? material.identity.id : id};
  if (material.identity == wanted) return Status::Ok();
  return InvalidArgument("the certificate is of " + pki::ToUri(material.identity) +
                         ", and this program is " + pki::ToUri(wanted));
}

}  // namespace borealis::tls
