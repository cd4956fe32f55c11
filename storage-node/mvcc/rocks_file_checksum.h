// Computes RocksDB's standard checksum of a table file with the processor's CRC instruction, which
// Debian's build of the library does not use.
#pragma once

#include <rocksdb/file_checksum.h>

#include <memory>
#include <string>

#include "common/base/checksum.h"

namespace borealis::mvcc::rocks {

class FileChecksums final : public rocksdb::FileChecksumGenFactory {
 public:
  // The name is stored in the options file. It is that of the built-in factory, as the results are.
  const char* Name() const override { return "FileChecksumGenCrc32cFactory"; }
  std::unique_ptr<rocksdb::FileChecksumGenerator> CreateFileChecksumGenerator(
      const rocksdb::FileChecksumGenContext&) override {
    return std::make_unique<Generator>();
  }

 private:
  class Generator final : public rocksdb::FileChecksumGenerator {
   public:
    const char* Name() const override { return rocksdb::kStandardDbFileChecksumFuncName; }
    void Update(const char* data, size_t n) override { crc_ = Crc32cExtend(crc_, {data, n}); }
    void Finalize() override {}
    std::string GetChecksum() const override {
      Bytes bytes;
      PutU32BE(&bytes, crc_);
      return bytes;
    }

   private:
    uint32_t crc_ = 0;
  };
};

}  // namespace borealis::mvcc::rocks
