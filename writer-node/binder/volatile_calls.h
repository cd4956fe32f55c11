// Records what a statement's volatile calls mean for running it again. Private to this module.
#pragma once

#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {

// Has no effect unless the function is volatile.
void NoteVolatileCall(Binder& binder, const sql::Function& function);

}  // namespace borealis::binder
