#include "common/env/kernel_files.h"

#include <array>
#include <sstream>
#include <utility>

namespace borealis::env {

std::unique_ptr<File> OpenKernelFile(const std::string& path) {
  auto file = PosixFileSystem().Open(path, OpenMode::kRead);
  return file.ok() ? std::move(*file) : nullptr;
}

// Files of the kernel do not tell their size.
std::string ReadKernelFile(const File* file) {
  if (file == nullptr) return "";
  std::array<char, 4096> buffer{};
  const Result<size_t> bytes = file->Read(0, buffer.data(), buffer.size());
  return {buffer.data(), bytes.ok() ? *bytes : 0};
}

std::string ReadKernelFile(const std::string& path) {
  return ReadKernelFile(OpenKernelFile(path).get());
}

// A line is "id:controllers:path". That of v2 names no controllers.
std::vector<CgroupDirectory> CgroupDirectories(const std::string& root,
                                               const std::string& controller) {
  std::vector<CgroupDirectory> found;
  std::istringstream lines(ReadKernelFile(root + "/proc/self/cgroup"));
  for (std::string id, controllers, path; std::getline(lines, id, ':') &&
                                          std::getline(lines, controllers, ':') &&
                                          std::getline(lines, path);) {
    const bool v2 = controllers.empty();
    if (!v2 && ("," + controllers + ",").find("," + controller + ",") == std::string::npos)
      continue;
    const std::string mount = root + (v2 ? "/sys/fs/cgroup" : "/sys/fs/cgroup/" + controller);
    for (size_t end = path.size(); end != std::string::npos; end = path.rfind('/')) {
      path.resize(end);
      found.push_back({mount + path, v2});
    }
  }
  return found;
}

}  // namespace borealis::env
