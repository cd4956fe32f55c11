#include "writer-node/session/usage/cluster_usage.h"

#include "writer-node/session/peer_codec.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

constexpr env::Duration kUsagePruneInterval = std::chrono::seconds(30);

struct UsageQuestion {
  catalog::Oid database = 0;
  catalog::Oid relation = 0;
  static auto Fields(auto& r) { return std::tie(r.database, r.relation); }
};

template <typename Usage>
Result<std::map<catalog::Oid, Usage>> SumByOid(const Result<std::vector<Bytes>>& answers) {
  RETURN_IF_ERROR(answers.status());
  std::map<catalog::Oid, Usage> sums;
  for (const Bytes& answer : *answers) {
    ASSIGN_OR_RETURN(const std::vector<Usage> rows, UnpackRecords<Usage>({answer}));
    for (const Usage& row : rows) sums[row.oid].Add(row);
  }
  return sums;
}

}  // namespace

ClusterUsage::ClusterUsage(SessionManager* sessions)
    : sessions_(sessions), peers_(sessions->services().peers) {
  handlers_ = {{Topic::kRelationUsage, [this](ByteView asked) { return AnswerRelations(asked); }},
               {Topic::kDatabaseUsage, [this](ByteView) { return AnswerDatabases(); }},
               {Topic::kResetUsage, [this](ByteView asked) { return AnswerReset(asked); }},
               {Topic::kSessionDetails, [this](ByteView) { return AnswerSessions(); }}};
  if (peers_ == nullptr) return;
  for (const auto& [topic, handler] : handlers_) peers_->Handle(topic, handler);
  PruneLater();
}

ClusterUsage::~ClusterUsage() {
  if (peers_ == nullptr) return;
  sessions_->services().loop->Cancel(timer_);
  for (const auto& [topic, handler] : handlers_) peers_->Handle(topic, nullptr);
}

void ClusterUsage::PruneLater() {
  timer_ = sessions_->services().loop->RunAfter(kUsagePruneInterval, [this] {
    catalog::Catalog& catalog = *sessions_->services().catalog;
    const std::vector<catalog::DatabaseUsage> databases = catalog.usage()->Databases();
    for (const catalog::DatabaseUsage& database : databases) {
      if (catalog.Latest()->FindDatabaseByOid(database.oid) == nullptr) {
        catalog.usage()->DropDatabase(database.oid);
      } else {
        const catalog::SnapshotPtr contents = catalog.LatestFor(database.oid);
        catalog.usage()->Prune(*contents);
      }
    }
    PruneLater();
  });
}

Result<std::vector<Bytes>> ClusterUsage::Ask(Topic topic, ByteView question) {
  if (peers_ != nullptr) return peers_->Ask(topic, question);
  return std::vector<Bytes>{handlers_.at(topic)(question)};
}

Result<catalog::RelationUsages> ClusterUsage::Relations(catalog::Oid database) {
  return SumByOid<catalog::RelationUsage>(
      Ask(Topic::kRelationUsage, PackRecords(std::vector{UsageQuestion{database}})));
}

// A writer that is starting has no catalog yet.
Bytes ClusterUsage::AnswerRelations(ByteView question) const {
  const auto asked = UnpackQuestion<UsageQuestion>(question);
  catalog::Catalog& catalog = *sessions_->services().catalog;
  const catalog::SnapshotPtr latest = catalog.Latest();
  if (!asked || latest == nullptr || latest->FindDatabaseByOid(asked->database) == nullptr)
    return {};
  const catalog::SnapshotPtr contents = catalog.LatestFor(asked->database);
  const std::vector<catalog::RelationUsage> rows = catalog.usage()->Relations(*contents);
  return PackRecords(rows);
}

Result<catalog::DatabaseUsages> ClusterUsage::Databases() {
  return SumByOid<catalog::DatabaseUsage>(Ask(Topic::kDatabaseUsage, {}));
}

Bytes ClusterUsage::AnswerDatabases() const {
  const Services& services = sessions_->services();
  std::vector<catalog::DatabaseUsage> rows = services.catalog->usage()->Databases();
  const auto log = services.txns->storage()->log_usage();
  rows.push_back({.since = SqlMicros(sessions_->started()),
                  .log_requests = log.requests,
                  .log_bytes = log.bytes});
  return PackRecords(rows);
}

Result<std::vector<catalog::SessionDetails>> ClusterUsage::Sessions() {
  ASSIGN_OR_RETURN(const std::vector<Bytes> answers, Ask(Topic::kSessionDetails, {}));
  return UnpackRecords<catalog::SessionDetails>(answers);
}

Bytes ClusterUsage::AnswerSessions() const {
  Bytes answer;
  for (Session* session : sessions_->Select([](const Session&) { return true; })) {
    PackRecord(&answer, session->Details());
  }
  return answer;
}

Status ClusterUsage::Reset(catalog::Oid database, catalog::Oid relation) {
  return Ask(Topic::kResetUsage, PackRecords(std::vector{UsageQuestion{database, relation}}))
      .status();
}

Bytes ClusterUsage::AnswerReset(ByteView question) const {
  const Services& services = sessions_->services();
  const auto asked = UnpackQuestion<UsageQuestion>(question);
  if (!asked || services.catalog->Latest() == nullptr) return {};
  const AccountScope shared;
  services.catalog->usage()->Reset(asked->database, asked->relation,
                                   SqlMicros(services.loop->clock().Wall()));
  return {};
}

}  // namespace borealis::session
