// A certificate, its key and the CA that both sides' certificates must come from, read from files
// and read again while the program runs. docs/design/tls.md.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>

#include "common/base/status.h"
#include "common/env/clock.h"
#include "common/env/file.h"
#include "common/pki/certificate.h"
#include "common/pki/identity.h"

struct ssl_ctx_st;  // OpenSSL's SSL_CTX

namespace borealis::tls {

struct Files {
  std::string certificate;  // with the chain below the CA, if there is one
  std::string key;
  std::string ca;  // one or more certificates
};
// tls.crt, tls.key and ca.crt, as in a Kubernetes Secret of type kubernetes.io/tls.
Files FilesIn(const std::string& directory);

enum class Purpose : uint8_t {
  // Between programs of a cluster: TLS 1.3, both sides show a certificate with an identity.
  kCluster,
  // A server of SQL clients: TLS 1.2 or 1.3, only the server shows one; no CA is needed.
  kClients,
};

// One state of the files. Constant, shared by the connections that were made with it.
struct Material {
  std::string certificate_pem;
  std::string key_pem;
  std::string ca_pem;
  pki::Identity identity;  // kCluster only
  env::WallTime not_before;
  env::WallTime not_after;
  std::shared_ptr<ssl_ctx_st> server;
  std::shared_ptr<ssl_ctx_st> client;  // kCluster only
  uint64_t generation = 1;             // counts what was taken into use, from 1
};

// Thread-safe.
class Credentials {
 public:
  // kInvalidArgument with a sentence that names the file: unreadable, no PEM, the key is another's,
  // not signed by the CA, expired or not yet valid, no identity (kCluster).
  static Result<std::shared_ptr<Credentials>> Load(Files files, Purpose purpose,
                                                   env::FileSystem& file_system,
                                                   const env::Clock& clock);

  // Does the same for a cluster's certificate that is not in files. The result never changes.
  static Result<std::shared_ptr<const Credentials>> FromPem(std::string certificate_pem,
                                                            std::string key_pem, std::string ca_pem,
                                                            const env::Clock& clock);

  std::shared_ptr<const Material> current() const;
  // Reads the files again. True: they had changed, and new connections use them from now on. False:
  // unchanged. An error, as for Load() or because they name somebody else: the old ones stay.
  Result<bool> Reload();
  const Files& files() const { return files_; }
  Purpose purpose() const { return purpose_; }

 private:
  Credentials(Files files, Purpose purpose, env::FileSystem& file_system, const env::Clock& clock)
      : files_(std::move(files)), purpose_(purpose), file_system_(file_system), clock_(clock) {}
  Result<std::shared_ptr<Material>> Read() const;
  Status Check(Material* material) const;

  const Files files_;
  const Purpose purpose_;
  env::FileSystem& file_system_;
  const env::Clock& clock_;
  mutable std::mutex mu_;
  std::shared_ptr<const Material> current_;  // guarded by mu_
};

// What both ends of a connection have proved. Constant while the connection lasts.
struct Session {
  pki::Identity own;
  pki::Identity peer;
  std::string version;  // "TLSv1.3"
  std::string cipher;
};

// Whom a server's certificate chain (PEM, its own certificate first) names, judged as a handshake
// does: signed by the CA, valid now, with one identity. For transports that do TLS by themselves.
// kUnauthenticated with a sentence.
Result<pki::Identity> JudgeServer(const Material& material, const std::string& chain_pem);

// "; our own certificate has expired ..." when that is so, else nothing: what a peer that only
// hangs up may have meant.
std::string OwnProblem(const Material& material);

// kInvalidArgument with a sentence unless the certificate is that one's: for programs at their
// start.
Status CheckIsFor(const Material& material, const ClusterId& cluster, const std::string& role,
                  const std::string& id);

}  // namespace borealis::tls
