#include "writer-node/spill/workspace.h"

#include <utility>

#include "common/env/file.h"
#include "common/env/thread.h"

namespace borealis::spill {
namespace {

constexpr size_t kIoQueueMax = 1 << 16;
constexpr int kNameAttempts = 100;

}  // namespace

Workspace::Workspace(Options options)
    : options_(std::move(options)),
      io_(options_.io_threads == 0
              ? nullptr
              : std::make_unique<env::WorkerPool>("spill", options_.io_threads, kIoQueueMax)) {}

Workspace::~Workspace() = default;

Workspace* Workspace::InMemory() {
  static Workspace workspace{Options()};
  return &workspace;
}

// The name is removed at once, so nothing is left after a crash. Another process that shares the
// directory may hold the same name for a moment.
Result<std::unique_ptr<env::File>> Workspace::CreateFile() {
  env::FileSystem& files = env::PosixFileSystem();
  for (int attempt = 0;; ++attempt) {
    const std::string path =
        env::JoinPath(options_.directory, "spill-" + std::to_string(++files_created_));
    auto file = files.Open(path, env::OpenMode::kCreateNew);
    if (file.ok()) {
      RETURN_IF_ERROR(files.Remove(path));
      return file;
    }
    if (file.status().code() != Code::kAlreadyExists || attempt == kNameAttempts) {
      return file.status().WithContext("could not create temporary file");
    }
  }
}

}  // namespace borealis::spill
