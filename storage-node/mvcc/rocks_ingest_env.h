// An Env that makes an ingestion fail if one of its files could not be read.
//
// RocksDB 7.8 ignores an error when it seeks to the last key of a file that it is to ingest
// (ExternalSstFileIngestionJob::GetIngestedFileInfo), and records a wrong key range for the file.
// It links or copies the file only afterwards, so that step is refused here.
#pragma once

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <memory>
#include <string_view>

namespace borealis::mvcc::rocks {

// The names of the temporary files begin with this.
inline constexpr std::string_view kIngestPrefix = "ingest-";

// Borrows `base`; null stands for the machine's.
std::unique_ptr<rocksdb::Env> MakeIngestEnv(rocksdb::Env* base);

}  // namespace borealis::mvcc::rocks
