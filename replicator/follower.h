// Copies the tables of a publication to the target, and applies their changes.
// See docs/design/change-feed.md, "The replicator".
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "common/obs/log.h"
#include "common/obs/metrics.h"
#include "replicator/target.h"

namespace borealis::replicator {

struct Settings {
  std::string source;  // URIs
  std::string target;
  std::string name;  // of the publication and of the slot
  env::Duration check_interval;
};

// What outlives a Follower.
struct Shared {
  const Settings settings;
  const obs::Logger logger;
  obs::Counter& transactions;
  obs::Counter& copied_rows;
  obs::Gauge& lag_seconds;
  // Tables whose changes do not fit their copy, although their definition does.
  std::set<std::string> misfits = {};
  env::MonotonicTime healthy_at = {};  // when the target last was known to be moving or current
};

// One attempt, on its own connections.
class Follower {
 public:
  explicit Follower(Shared* shared) : shared_(*shared), name_(shared->settings.name) {}

  // Returns OK when the tables have changed, so that a new Follower has to compare them.
  Status Run();

 private:
  using StreamPtr = std::unique_ptr<sql_client::Stream>;

  Status EnsureSlot();
  Status PrepareTables();
  Status CopyTables(const std::vector<const Table*>& tables);
  Status Follow();
  Status Apply(const Message& message);
  // Returns the relation, or null if this transaction's changes to it are not to be applied.
  const Relation* Resolve(int64_t oid);
  Status Commit();
  Status Report(bool wants_reply);
  Status CheckTables();

  Shared& shared_;
  const std::string& name_;
  StreamPtr catalog_;  // an ordinary session on the source
  StreamPtr feed_;
  std::optional<Target> target_;

  Tables published_;
  Lsn listed_at_ = 0;  // published_ reflects every transaction below this
  Lsn copied_at_ = 0;  // the target is inconsistent until the stream has got here
  Lsn received_ = 0;
  std::optional<Lsn> transaction_;  // where the one that is being received commits
  std::map<int64_t, Relation> relations_;
  bool outdated_ = false;     // whether the source's tables differ from published_
  uint64_t uncommitted_ = 0;  // transactions of the source
  env::MonotonicTime oldest_uncommitted_ = {};  // when the first of them committed there
};

}  // namespace borealis::replicator
