// Builds a .tar.gz in memory, in POSIX's pax format.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace borealis::plugin {

class Tarball {
 public:
  // All files get this modification time, in seconds since 1970.
  explicit Tarball(int64_t time) : time_(time) {}

  void Add(const std::string& path, std::string_view content);
  // Returns the archive. Nothing can be added afterwards.
  std::string Finish();

 private:
  std::string Entry(const std::string& path, char type, std::string_view content) const;
  void Compress(std::string_view bytes);

  const int64_t time_;
  std::string archive_;
};

}  // namespace borealis::plugin
