#include "plugin/commands/tarball.h"

#include <zlib.h>

#include <utility>

#include "common/base/check.h"

namespace borealis::plugin {
namespace {

constexpr size_t kTarBlockBytes = 512, kTarNameBytes = 100;

void PutOctal(std::string& header, size_t offset, size_t digits, uint64_t value) {
  for (size_t i = digits; i-- > 0; value /= 8) {
    header[offset + i] = static_cast<char>('0' + value % 8);
  }
}

// Returns "<length> path=<path>\n", where the length counts its own digits.
std::string PaxPathRecord(const std::string& path) {
  const std::string rest = " path=" + path + "\n";
  size_t length = rest.size();
  while (length != rest.size() + std::to_string(length).size()) ++length;
  return std::to_string(length) + rest;
}

}  // namespace

std::string Tarball::Entry(const std::string& path, char type, std::string_view content) const {
  std::string entry = path.substr(0, kTarNameBytes);
  entry.resize(kTarBlockBytes);
  PutOctal(entry, 100, 7, 0644);
  PutOctal(entry, 108, 7, 0);  // owner
  PutOctal(entry, 116, 7, 0);  // group
  PutOctal(entry, 124, 11, content.size());
  PutOctal(entry, 136, 11, static_cast<uint64_t>(time_));
  entry.replace(148, 8, 8, ' ');  // The checksum counts itself as blanks.
  entry[156] = type;
  entry.replace(257, 5, "ustar");
  entry.replace(263, 2, "00");
  uint64_t checksum = 0;
  for (const char byte : entry) checksum += static_cast<unsigned char>(byte);
  PutOctal(entry, 148, 6, checksum);
  entry[154] = '\0';
  entry += content;
  entry.resize((entry.size() + kTarBlockBytes - 1) / kTarBlockBytes * kTarBlockBytes);
  return entry;
}

// A gzip file may consist of several members (RFC 1952), so each file is compressed on its own.
void Tarball::Compress(std::string_view bytes) {
  constexpr int kGzipWindowBits = 15 + 16;
  z_stream stream{};
  const int begun = deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, kGzipWindowBits, 8,
                                 Z_DEFAULT_STRATEGY);
  BOREALIS_CHECK(begun == Z_OK);
  const size_t begin = archive_.size();
  archive_.resize(begin + deflateBound(&stream, bytes.size()));
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(&archive_[begin]);
  stream.avail_out = static_cast<uInt>(archive_.size() - begin);
  const int ended = deflate(&stream, Z_FINISH);
  BOREALIS_CHECK(ended == Z_STREAM_END);
  archive_.resize(begin + stream.total_out);
  deflateEnd(&stream);
}

void Tarball::Add(const std::string& path, std::string_view content) {
  if (path.size() > kTarNameBytes) Compress(Entry("PaxHeader", 'x', PaxPathRecord(path)));
  Compress(Entry(path, '0', content));
}

std::string Tarball::Finish() {
  Compress(std::string(2 * kTarBlockBytes, '\0'));
  return std::move(archive_);
}

}  // namespace borealis::plugin
