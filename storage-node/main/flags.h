// Flags of borealis-storage.
#pragma once

#include <optional>

#include "common/base/ids.h"
#include "common/tls/program.h"
#include "common/tuning/parameters.h"
#include "storage-node/replica/replica.h"

namespace borealis::storage_main {

struct Flags {
  replica::Options replica;
  std::string zone;
  std::string listen;
  std::string admin_listen;
  std::string http_listen;
  int reader_threads = 2;
  int parallel_query_threads = 2;
  uint64_t column_cache_bytes = 0;
  uint32_t column_segment_rows = 0;
  bool chaos_enabled = false;
  env::Duration scrub_interval{0};
  uint64_t scrub_bytes_per_second = 0;
  std::string log_level;
  std::optional<ClusterId> force_bootstrap_from;
  tls::ProgramOptions tls;
  std::shared_ptr<tuning::Parameters> parameters;  // shared by copies of the flags
};

// Prints a message and exits 2 for wrong flags or files; --help and --print-parameters=json exit 0.
Flags ParseFlagsOrExit(int argc, char** argv);

// "1=host:port" or "1=host:port@zone". kInvalidArgument with a sentence otherwise.
Result<raft::MemberInfo> ParsePeer(const std::string& text);

}  // namespace borealis::storage_main
