// Declares the options of COPY, checked and with their defaults filled in.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/sql/text/encoding.h"

namespace borealis::binder {

enum class CopyFileFormat : uint8_t { kText, kCsv, kBinary };
enum class CopyHeader : uint8_t { kNone, kPresent, kMatch };

struct CopyFileOptions {
  CopyFileFormat format = CopyFileFormat::kText;
  char delimiter = '\t';
  std::string null_text = "\\N";
  CopyHeader header = CopyHeader::kNone;
  char quote = '"';
  char escape = '"';
  // Of the data. The binder leaves it null for the client encoding; the executor takes that as
  // UTF-8.
  const sql::Encoding* encoding = nullptr;
  // Once a line has ended with LF, a lone carriage return is data, not an error. Release 0.1 took
  // it so, and the database `postgres` still does.
  bool keep_carriage_returns = false;
  std::vector<std::string> columns;  // the names of the fields
  // By field; empty if the option is not given.
  std::vector<bool> force_quote;
  std::vector<bool> force_not_null;
  std::vector<bool> force_null;
};

}  // namespace borealis::binder
