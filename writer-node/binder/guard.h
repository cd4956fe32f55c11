// Around each entry point of the binder. Private to this module.
#pragma once

#include "writer-node/binder/binder_impl.h"
#include "writer-node/parser/parser.h"

namespace borealis::binder {

// Runs fn and turns a BindFailure into a status with a character position.
template <typename T, typename Fn>
sql::SqlResult<T> Guard(const BindOptions& options, Fn&& fn) {
  try {
    return fn();
  } catch (BindFailure& failure) {
    if (failure.location >= 0 && !options.text.empty() && failure.status.position() == 0) {
      failure.status.set_position(parser::CharacterPosition(options.text, failure.location));
    }
    return std::move(failure.status);
  }
}

// Does the same for a query, which `fn` binds with the binder that it is given. An error may follow
// from a definition that is being changed, so it too is returned only once the locks are held.
template <typename T, typename Fn>
sql::SqlResult<T> GuardAndLock(const BindOptions& options, Fn&& fn) {
  Binder binder(options);
  sql::SqlResult<T> bound = Guard<T>(options, [&] { return fn(binder); });
  if (options.lock_relations) SQL_RETURN_IF_ERROR(options.lock_relations(binder.locks_));
  return bound;
}

}  // namespace borealis::binder
