// Reads the files of /proc and of cgroups, for common/env's own sources only.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/env/file.h"

namespace borealis::env {

// Returns null if the file cannot be opened.
std::unique_ptr<File> OpenKernelFile(const std::string& path);
// Returns the first 4 KiB; nothing for a null file.
std::string ReadKernelFile(const File* file);
std::string ReadKernelFile(const std::string& path);

struct CgroupDirectory {
  std::string path;
  bool v2 = false;
};
// Returns the directories of the process's cgroup and its ancestors that may limit `controller`.
// Some may not exist: a container sees its own cgroup at the mount point, while /proc may give the
// host's name for it.
std::vector<CgroupDirectory> CgroupDirectories(const std::string& root,
                                               const std::string& controller);

}  // namespace borealis::env
