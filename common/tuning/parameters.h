// Holds the parameter set of a member or writer: read from a file at the start, and replaced by the
// admin call Configure. See docs/operations/parameters.md.
//
// A name is either "<program>.<flag>" or a session setting. Every program gets the whole set and
// skips what is meant for the other one. Session settings and the log level change at once; other
// flags change at the next start, and are reported as needing one until then.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/config/config.h"
#include "common/obs/log.h"
#include "common/tls/credentials.h"

namespace borealis::rpc {
class AdminServer;
}
namespace borealis::v1 {
class NodeSettings;
class ParameterSet;
}  // namespace borealis::v1

namespace borealis::tuning {

using SessionSettings = std::vector<std::pair<std::string, std::string>>;
using FlagValues = std::map<std::string, config::Value>;

struct Rules {
  std::string program = {};  // "writer" or "storage"
  // Checks conditions between flags; gets all that are tunable. May be null.
  std::function<Status(const FlagValues&)> check_flags = nullptr;
  // Null in a program without sessions.
  std::function<Status(const SessionSettings&)> check_settings = nullptr;
};

// Registers --parameters-dir.
config::Param<std::string> RegisterDirectoryFlag(config::Registry& registry);

// Thread-safe.
class Parameters {
 public:
  // Reads <directory>/<node>.json, or else default.json, and sets its flags in the parsed registry.
  // A missing file is an empty set. So is a wrong one, which Serve() logs: it must not keep a
  // program from starting.
  Parameters(config::Registry& registry, Rules rules, const std::string& directory,
             const std::string& node);

  // Handles Configure, before server.Start(). `apply` may be null; it runs on a thread of the
  // server. This object and the sink outlive the server.
  void Serve(rpc::AdminServer& server, obs::LogSink& sink,
             std::function<void(SessionSettings)> apply);

  SessionSettings session_settings() const;
  // `credentials` may be null.
  void Describe(const tls::Credentials* credentials, v1::NodeSettings* out) const;

 private:
  struct Checked {
    std::string revision;
    FlagValues flags;  // all that are tunable
    SessionSettings settings;
  };

  Result<Checked> Check(const v1::ParameterSet& set) const;
  Status CheckFlag(const std::string& name, const std::string& text, FlagValues* flags) const;
  Status LoadFile(config::Registry& registry, const std::string& path);
  std::vector<std::string> RestartRequired(const FlagValues& flags) const;

  // Constant after construction.
  const Rules rules_;
  std::map<std::string, config::Parameter> tunable_;  // with the values of the command line
  FlagValues started_with_;
  Status file_problem_;

  std::mutex configure_mu_;  // orders calls of Configure
  mutable std::mutex mu_;
  Checked current_;  // guarded by mu_
};

}  // namespace borealis::tuning
