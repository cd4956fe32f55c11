// The SQL client under the names that the workloads use.
#pragma once

#include "common/sql_client/connection.h"

namespace borealis::chaos {

using sql_client::Answer;
using sql_client::Connection;
using sql_client::Credentials;
using sql_client::Target;

}  // namespace borealis::chaos
