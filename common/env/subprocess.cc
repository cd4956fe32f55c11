#include "common/env/subprocess.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <string_view>

namespace borealis::env {
namespace {

constexpr size_t kCapturedBytesMax = 1 << 20;

std::vector<std::string> ChildEnvironment(const SubprocessOptions& options) {
  std::vector<std::string> entries;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string name(*entry, std::strcspn(*entry, "="));
    if (!options.environment.contains(name)) entries.emplace_back(*entry);
  }
  for (const auto& [name, value] : options.environment) {
    if (value) entries.push_back(name + "=" + *value);
  }
  return entries;
}

std::vector<char*> NullTerminated(const std::vector<std::string>& words) {
  std::vector<char*> pointers;
  for (const std::string& word : words) pointers.push_back(const_cast<char*>(word.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

// `output` is the descriptor for the child's standard output, or -1.
Result<pid_t> SpawnChild(const SubprocessOptions& options, int output) {
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  if (!options.inherit_input) {
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  }
  if (output >= 0) posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  // Ignored signals would stay ignored across exec.
  sigset_t defaults;
  sigemptyset(&defaults);
  for (const int signal : {SIGINT, SIGQUIT, SIGPIPE}) sigaddset(&defaults, signal);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setsigdefault(&attributes, &defaults);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);

  const std::vector<std::string> environment = ChildEnvironment(options);
  const std::string& program = options.command.at(0);
  pid_t pid = 0;
  const int error =
      posix_spawnp(&pid, program.c_str(), &actions, &attributes,
                   NullTerminated(options.command).data(), NullTerminated(environment).data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  if (error == ENOENT) return NotFound("executable " + program + " not found");
  if (error != 0) return IoError("cannot run " + program + ": " + std::strerror(error));
  return pid;
}

// Stops early once the output is over the limit.
std::string ReadChildOutput(int descriptor) {
  std::string output;
  char buffer[4096];
  while (output.size() <= kCapturedBytesMax) {
    const ssize_t got = ::read(descriptor, buffer, sizeof buffer);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) break;
    output.append(buffer, static_cast<size_t>(got));
  }
  return output;
}

Result<SubprocessResult> SpawnAndWait(const SubprocessOptions& options) {
  int ends[2] = {-1, -1};
  if (options.capture_output && ::pipe2(ends, O_CLOEXEC) != 0) {
    return IoError(std::string("cannot create a pipe: ") + std::strerror(errno));
  }
  const Result<pid_t> pid = SpawnChild(options, ends[1]);
  SubprocessResult result;
  if (options.capture_output) {
    ::close(ends[1]);
    result.output = ReadChildOutput(ends[0]);
    ::close(ends[0]);
  }
  if (!pid.ok()) return pid.status();
  int status = 0;
  while (::waitpid(*pid, &status, 0) < 0) {
    if (errno != EINTR) return IoError(std::string("waitpid: ") + std::strerror(errno));
  }
  if (result.output.size() > kCapturedBytesMax) {
    return ResourceExhausted(options.command[0] + " printed more than 1 MiB");
  }
  result.exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  return result;
}

}  // namespace

Result<SubprocessResult> RunSubprocess(const SubprocessOptions& options) {
  if (!options.foreground) return SpawnAndWait(options);
  const auto on_interrupt = std::signal(SIGINT, SIG_IGN);
  const auto on_quit = std::signal(SIGQUIT, SIG_IGN);
  Result<SubprocessResult> result = SpawnAndWait(options);
  std::signal(SIGINT, on_interrupt);
  std::signal(SIGQUIT, on_quit);
  return result;
}

}  // namespace borealis::env
