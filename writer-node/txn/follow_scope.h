// Lets a statement that must not run twice work on rows that are newer than its snapshot.
//
// A statement with triggers or other effects keeps one snapshot for its scans. While it locks,
// writes or checks a row, it is inside a FollowScope. There every lock is held before the next
// read, and a grant that reports a change moves the snapshot past that change instead of making
// the statement run again. The caller must therefore read a key after it has locked it.
//
// Safety still rests on certification. The base of an access is the snapshot at which it was made,
// and a lock's base is raised only while its key is unwritten (Txn::Rebase). A key that was written
// from an older read keeps that older base, and the commit fails if the key has changed since.
#pragma once

#include "writer-node/txn/txn.h"

namespace borealis::txn {

// Has no effect unless Txn::MayFollowRows(). Scopes nest.
class FollowScope {
 public:
  explicit FollowScope(Txn* txn);
  // Goes back to the snapshot that it began with.
  ~FollowScope();
  FollowScope(const FollowScope&) = delete;
  FollowScope& operator=(const FollowScope&) = delete;

 private:
  Txn& txn_;
  const bool enabled_;
  const bool was_following_;
  const Version snapshot_;
  const Version outer_snapshot_;
};

}  // namespace borealis::txn
