// The catalog of a writer: bootstrap, the cache that the applied stream keeps exact, ids and
// sequences. docs/design/catalog.md. Everything runs on the writer's loop; calls may block the
// calling fiber. Snapshots may be asked for without the loop lock: what leads to them changes only
// while the other loops are paused.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/env/fiber.h"
#include "common/env/latched.h"
#include "common/wire/sequences.h"
#include "writer-node/catalog/snapshot.h"
#include "writer-node/catalog/usage.h"
#include "writer-node/storage_client/storage.h"
#include "writer-node/txn/txn.h"

namespace borealis::storage_client {
class SequenceClient;
}  // namespace borealis::storage_client

namespace borealis::catalog {

// What the first writer of a cluster writes. The others' values are ignored: the first catalog is
// there then.
struct BootstrapOptions {
  std::string superuser = "postgres";
  std::string scram_verifier;  // of the superuser's password
  std::string database = "postgres";
  std::chrono::milliseconds timeout{10000};
  // More rows of the system keyspace for the first catalog, as (key, value).
  std::vector<std::pair<Bytes, Bytes>> extra_rows = {};
};

class Catalog : public storage_client::StreamObserver {
 public:
  // Borrows the manager (and its storage), which must outlive it. Adds itself as an observer.
  // Without `sequences`, every draw from a sequence is a transaction.
  explicit Catalog(txn::TxnManager* manager, storage_client::SequenceClient* sequences = nullptr);
  ~Catalog() override;
  Catalog(const Catalog&) = delete;
  Catalog& operator=(const Catalog&) = delete;

  // Makes the first catalog if there is none (one certified transaction: exactly one writer wins)
  // and loads it. Call once the storage is ready; again after kUnavailable.
  Status Start(const BootstrapOptions& options);

  // The catalog at the stream's position: for planning before a snapshot exists, and for logins.
  // Revalidate with ForTxn after the snapshot was taken. Never null after Start.
  SnapshotPtr Latest() const;
  // Returns Latest() as seen from a database. The view is kept until the catalog changes.
  SnapshotPtr LatestFor(Oid database);
  // Returns snapshot->ForDatabase(), mostly without taking the loop lock.
  SnapshotPtr ViewOf(const SnapshotPtr& snapshot, Oid database);
  // The catalog a statement of the transaction sees: at its snapshot (taken now if need be), with
  // the transaction's own uncommitted DDL. Waits for the stream to reach the snapshot. Compare
  // pointers to see whether it is the same.
  Result<SnapshotPtr> ForTxn(txn::Txn* txn);
  // At any version.
  Result<SnapshotPtr> At(Version version);

  // ---- what DML records (docs/design/catalog.md, "DML against DDL")
  // READ on the descriptor of a table or sequence that the statement uses: a concurrent DDL on it
  // aborts this commit.
  static Status UseTable(txn::Txn* txn, const TableDescriptor& table);
  static Status UseSequence(txn::Txn* txn, const SequenceDescriptor& sequence);
  // READ on all descriptors, also on those that are not there: for statements of a serializable
  // transaction that read the catalog as a whole (pg_catalog), or learn that a name stands for
  // nothing.
  static Status UseCatalog(txn::Txn* txn);

  // ---- ids: unique for ever; may leave gaps
  Result<TableId> NewTableId();
  Result<Oid> NewOid();
  // A row id for a table without primary key: unique across writers and restarts, no communication.
  Result<int64_t> NewRowId();

  // False after a gap in the stream, until somebody asks for a version: Latest() stands still.
  bool follows_stream() const { return loaded_; }

  // ---- sequences (docs/design/sequences.md)
  // Returns the next values, at least one and at most `count`. They are never rolled back. `txn` is
  // the caller's transaction, in case that has created or reset the sequence; it may be null.
  // kResourceExhausted with PostgreSQL's message when there are no more. kDeadlineExceeded when
  // another transaction has held the sequence for 100 ms: nothing has happened, ask again.
  Result<wire::SequenceRun> DrawValues(txn::Txn* txn, const SequenceDescriptor& sequence,
                                       uint64_t count);
  // Draws one value.
  Result<int64_t> NextVal(txn::Txn* txn, const SequenceDescriptor& sequence);
  // Gives back the unused end of a draw. It is a gap if values were drawn since.
  void ReturnValues(TableId sequence, const wire::SequenceRun& unused);
  // Implements setval, which is not rolled back. kInvalidArgument when out of bounds;
  // kDeadlineExceeded as for DrawValues.
  Status SetVal(txn::Txn* txn, const SequenceDescriptor& sequence, int64_t value, bool is_called);
  // last_value and is_called as SELECT from the sequence shows them.
  struct SequenceState {
    int64_t last_value = 1;
    bool is_called = false;
  };
  Result<SequenceState> ReadSequence(txn::Txn* txn, const SequenceDescriptor& sequence);
  // Does the same for a caller that writes the state. Its commit fails if a value is drawn
  // meanwhile.
  Result<SequenceState> TakeOverSequence(txn::Txn* txn, const SequenceDescriptor& sequence);

  // Drops a session's temporary schema with all that is in it, if it exists, in a transaction of
  // its own.
  Status DropTemporarySchema(Oid database, const std::string& name);

  // ---- StreamObserver
  void OnApplied(const wire::StreamRequest& request) override;
  void OnAdvanced(Version up_to) override;
  void OnGap(Version new_base) override;

  txn::TxnManager* manager() { return manager_; }
  env::Latched<UsageStore>& usage() { return usage_; }

 private:
  struct Published {
    Version from;  // valid from here to before the next one's
    SnapshotPtr snapshot;
  };
  struct PendingChange {
    Version version;
    std::vector<std::pair<Bytes, std::optional<Bytes>>> rows;
  };
  struct IdRange {
    uint64_t next = 0;
    uint64_t end = 0;
  };

  Status Bootstrap(const BootstrapOptions& options);
  // Drops the temporary schemas that earlier processes of this writer have left behind.
  Status DropOrphanedTemporarySchemas();
  Status Load(std::chrono::milliseconds timeout);
  Result<SnapshotPtr> LoadAt(Version version);
  Status Apply(const PendingChange& change);
  void Trim();
  Result<uint64_t> NewId(ByteView counter, IdRange* range);
  Result<wire::SequenceReply> AskDispenser(wire::SequenceRequest::Action action, TableId sequence,
                                           uint64_t count = 0);
  Result<wire::SequenceRun> Reserve(const SequenceDescriptor& sequence, uint64_t count,
                                    const wire::SequenceReply& advice);
  // Runs a short transaction of its own until it commits: ids, sequences. `body` may run several
  // times. kDeadlineExceeded when it has waited so long for a lock (0: it waits for ever).
  Status Autonomous(const std::function<Status(txn::Txn*)>& body,
                    std::chrono::milliseconds lock_timeout = std::chrono::milliseconds(0),
                    Version* committed_at = nullptr);

  txn::TxnManager* const manager_;
  storage_client::SequenceClient* const sequences_;
  std::deque<Published> published_;
  std::vector<PendingChange> queued_;  // arrived while loading
  SnapshotPtr latest_;
  std::map<Oid, SnapshotPtr> latest_views_;  // by database
  bool loaded_ = false;
  bool loading_ = false;
  uint64_t batches_ = 0;
  uint64_t gaps_ = 0;  // OnGap calls, so that a load knows it was overtaken
  Status broken_;      // a row of the stream did not decode
  IdRange table_ids_;
  IdRange oids_;
  uint64_t row_ids_ = 0;
  env::Latched<UsageStore> usage_;
  // What ForTxn made last of a transaction's own DDL. The transaction keeps it.
  struct Overlay {
    uint64_t writes = 0;  // Txn::system_writes() then
    SnapshotPtr base;
    std::map<Bytes, std::optional<Bytes>, std::less<>> rows;  // its own, which result has on top
    SnapshotPtr result;
  };
};

}  // namespace borealis::catalog
