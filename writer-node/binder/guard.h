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

}  // namespace borealis::binder
