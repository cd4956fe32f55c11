// The member's gRPC administration (proto/admin.proto, StorageAdmin), and its health pages.
#pragma once

#include <string>

#include "common/env/loop.h"
#include "common/obs/http.h"
#include "common/rpc/admin_server.h"
#include "storage-node/replica/replica.h"
#include "storage-node/replica/scrubber.h"

namespace borealis::v1 {
class NodeSettings;
class Vitals;
}  // namespace borealis::v1

namespace borealis::service {

struct AdminOptions {
  ClusterId cluster;
  MemberId id;
  std::string zone;
  std::string software_version;
  bool chaos_enabled = false;  // else Pause and Crash answer kUnsupported
  // Null: SlowDisk answers kUnsupported. Any thread.
  std::function<void(env::Duration sync_delay, env::Duration duration)> slow_disk;
  // Borrowed, outlives the server. Null: Scrub answers kUnsupported.
  replica::Scrubber* scrubber = nullptr;
  // Fills in that part of the status. May be null. Any thread.
  std::function<void(v1::NodeSettings*)> describe_settings = nullptr;
  std::string data_dir = {};  // the status says how full its file system is
  std::function<void(v1::Vitals*)> describe_vitals = nullptr;  // like describe_settings
};

// Registers the handlers; before server.Start(). Loop and replica outlive the server. Pause blocks
// the loop: the member then neither reads nor answers on any connection, and does not sync. Crash
// ends the process (env::CrashProcess).
void RegisterAdmin(rpc::AdminServer& server, env::Loop& loop, replica::Replica& replica,
                   AdminOptions options);

// Adds the metrics of the member's volume and of its part in the quorum. They are read on the
// loop's thread, and only while the replica exists.
void RegisterMemberMetrics(obs::Registry& metrics, const replica::Replica& replica,
                           const std::string& data_dir);

// /metrics; /healthz: the loop runs; /readyz: the member knows a leader and serves.
void RegisterHealth(obs::HttpServer& server, const obs::Registry& metrics,
                    const replica::Replica& replica);

}  // namespace borealis::service
