// Runs ParameterTests. See docs/operations/parameter-tests.md.
#pragma once

#include "operator/reconcile/controller.h"

namespace borealis::reconcile {

const kube::Resource& ParameterTests();
Controller ParameterTestController(const Context& context);

}  // namespace borealis::reconcile
