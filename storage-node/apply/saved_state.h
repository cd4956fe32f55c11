// The bytes of a saved state of the state machine: docs/formats/state.md. StateMachine::Save and
// Load write and read them.
#pragma once

#include "common/base/bytes.h"
#include "common/base/status.h"
#include "common/wire/history.h"

namespace borealis::apply {

// Whether all checksums are right, without building anything. Errors as StateMachine::Load's.
Status CheckSavedState(ByteView bytes);
// Returns the position that the state was saved at, likewise.
Result<wire::LogMark> MarkOfSavedState(ByteView bytes);

}  // namespace borealis::apply
