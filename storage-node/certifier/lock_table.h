// Locks that wait: the part of the state machine for advisory locks.
// docs/design/locks.md.
//
// Pure, and a function of the calls alone: equal on all members. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"

namespace borealis::certifier {

// As wire::LockMode and wire::LockState.
enum class LockMode : uint8_t { kShared = 1, kExclusive = 2 };
enum class LockState : uint8_t {
  kNone = 0,  // neither held nor waiting: not available, a deadlock, given up
  kHeld = 1,
  kWaits = 2,
  kFull = 3,    // refused: the table has no room
  kFenced = 4,  // refused: its writer was fenced
};

class LockTable {
 public:
  // Requests that are held or wait, of all writers.
  static constexpr size_t kRequestsMax = 1 << 18;

  struct Request {
    uint64_t session = 0;  // of the id's incarnation
    LockMode mode = LockMode::kExclusive;
    Bytes object;
    bool wait = true;  // else refused if it would have to
  };
  // Requires an id that was not seen before. A session waits for one thing: an older request of it
  // that still waits is dropped.
  LockState Acquire(const TxnId& id, const Request& request);
  // Held or waiting; no effect otherwise.
  void Release(TxnId id);
  void ReleaseAll(Incarnation incarnation);

  LockState StateOf(const TxnId& id) const;
  size_t size() const { return requests_.size(); }
  // Rises whenever a request that waited is held or gone.
  uint64_t changes() const { return changes_; }

  struct Session {
    Incarnation incarnation;
    uint64_t number = 0;
    friend auto operator<=>(const Session&, const Session&) = default;
  };
  // Returns the sessions that hold, or are ahead in the queue for, what this one waits for.
  std::vector<Session> BlockersOf(const Session& session) const;
  struct Listed {
    Session session;
    ByteView object;  // valid until the table changes
    LockMode mode = LockMode::kExclusive;
    bool held = false;
  };
  std::vector<Listed> List() const;

  // docs/formats/state.md, "Locks". Load is for an empty table; kCorruption.
  void Save(Bytes* out) const;
  Status Load(ByteView bytes);

 private:
  struct Place {
    TxnId id;
    Session session;
    LockMode mode = LockMode::kExclusive;
    friend bool operator==(const Place&, const Place&) = default;
  };
  // Somebody holds each object that is here.
  struct Object {
    std::vector<Place> held;   // ascending by id
    std::vector<Place> queue;  // first come first
  };
  struct Where {
    Bytes object;
    bool held = false;
  };
  using Waiting = std::map<Session, TxnId>;

  static bool Blocks(const Place& other, const Place& place);
  static bool IsBlocked(const Object& object, const Place& place, size_t before);
  static size_t PlaceInQueue(const Object& object, const Place& place);
  bool ClosesCircle(const Place& place) const;
  void Hold(Object* object, const Place& place);
  void Serve(const Bytes& name);
  static void SavePlaces(const std::vector<Place>& places, Bytes* out);
  bool LoadPlaces(ByteReader* in, const Bytes& name, bool held, std::vector<Place>* places);

  std::map<TxnId, Where> requests_;
  std::map<Bytes, Object> objects_;
  Waiting waiting_;
  uint64_t changes_ = 0;
};

}  // namespace borealis::certifier
