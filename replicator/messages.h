// The messages of the streaming replication protocol and of pgoutput, version 1.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "replicator/tables.h"

namespace borealis::replicator {

// One value of a row: NULL ('n'), unchanged ('u') or text ('t').
struct Value {
  char kind = 'n';
  std::string_view text = {};
};

// Borrows the bytes that it was read from.
struct Message {
  // 'k' is a keepalive. The others are pgoutput's: 'B', 'C', 'R', 'I', 'U', 'D', 'T' and more.
  char kind = 0;
  // How far the server has sent ('k'), where the commit is ('B'), or where it ends ('C').
  Lsn lsn = 0;
  env::Duration age = {};            // of a commit when it was sent
  std::vector<int64_t> oids = {};    // one, except in 'T'
  std::vector<Column> columns = {};  // 'R'; without number and type
  std::vector<Value> before = {};    // empty if the key has not changed
  std::vector<Value> after = {};
};

Result<Message> ReadMessage(std::string_view bytes);
// Returns the message that tells the server how far changes are durable in the target.
std::string StatusUpdate(Lsn durable, bool wants_reply);

}  // namespace borealis::replicator
