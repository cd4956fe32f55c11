// The command line of borealis-writer.
#pragma once

#include <optional>
#include <string>

#include "common/config/config.h"
#include "common/connection_rules/rules.h"
#include "common/env/file.h"
#include "common/tls/program.h"
#include "common/tuning/parameters.h"
#include "writer-node/replication/slots.h"
#include "writer-node/storage_client/storage_client.h"
#include "writer-node/txn/txn.h"

namespace borealis::writer_main {

struct Flags {
  storage_client::StorageClientOptions storage;
  std::string listen;
  bool read_only = false;        // applies to `listen`
  std::string read_only_listen;  // may be empty
  std::string proxy_listen;      // may be empty
  std::string admin_listen;
  std::string http_listen;
  std::string superuser;
  std::string superuser_password_file;            // may be empty
  std::optional<std::string> superuser_password;  // what stood there at the start
  // Created with the cluster, and never later. Empty: none.
  std::string initial_database;
  std::string initial_owner;
  std::optional<std::string> initial_owner_password;
  txn::TxnManager::SnapshotLimits snapshots;
  std::string temp_directory;
  uint64_t memory_limit = 0;      // 0: from the cgroup or the machine
  int64_t buffer_pool_size = -1;  // -1: from the memory limit; 0: no pool
  bool verify_buffer_pool = false;
  bool plant_buffer_pool_bug = false;
  size_t loops = 1;
  size_t connections_max = 1000;
  replication::SlotOptions slots;
  env::Duration drain_timeout{};
  bool chaos_enabled = false;
  std::string log_level;
  tls::ProgramOptions tls;
  bool client_tls_required = false;
  connection_rules::Rules connection_rules;        // may be empty
  std::shared_ptr<tuning::Parameters> parameters;  // shared by copies of the flags
};

// Prints a message and exits with 2 when a flag or file is wrong.
Flags ParseFlagsOrExit(int argc, char** argv);

// The password in that file, without the end of its line; never empty.
Result<std::string> ReadPassword(const std::string& path);

// "id=host:port" or "id=host:port@zone".
Result<storage_client::MemberAddress> ParseMember(const std::string& text);

}  // namespace borealis::writer_main
