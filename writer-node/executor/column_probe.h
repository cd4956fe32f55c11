// Asks the members whether they have column segments for a scan (docs/design/columns.md). Internal
// to the executor.
#pragma once

#include <vector>

#include "common/fragment/fragment.h"
#include "writer-node/executor/row_source.h"

namespace borealis::storage_client {
class FragmentClient;
}  // namespace borealis::storage_client

namespace borealis::executor {

// Returns the members that can read the fragment's columns from segments for all or nearly all of
// the range's `rows`, in the order of FragmentClient::Workers(). The others begin to build theirs
// if the fragment says so. Waits briefly, and leaves out the members that have not answered by
// then. Returns with the loop lock held.
SqlResult<std::vector<MemberId>> MembersWithColumns(ExecState* state,
                                                    storage_client::FragmentClient* client,
                                                    const fragment::Fragment& fragment,
                                                    Version version, const KeyRange& range,
                                                    double rows);

}  // namespace borealis::executor
