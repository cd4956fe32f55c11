// Logs why a process crashes: the signal, what its fibers were doing, and the stack.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

namespace borealis::env {

// Writes the part of a note that may be logged to `out`, and returns its length. It runs in a
// signal handler, so it must not allocate or lock.
using RedactNote = size_t (*)(std::string_view note, std::span<char> out);

// Makes SIGSEGV, SIGBUS, SIGFPE, SIGILL and SIGABRT write a report to stderr, in the format of the
// log. That includes failed checks and uncaught exceptions, which abort. The signal then takes its
// earlier course: it ends the process, or reaches a sanitizer. Notes are logged only if `redact` is
// given. Call it once, early in main(); `component` must be a literal.
void LogCrashes(const char* component, RedactNote redact = nullptr);

// Gives the calling thread a stack for signal handlers, so that an overflow of its own stack or of
// a fiber's can be reported. A thread that has one already, from a sanitizer, keeps that.
class SignalStack {
 public:
  SignalStack();
  ~SignalStack();
  SignalStack(const SignalStack&) = delete;
  SignalStack& operator=(const SignalStack&) = delete;

 private:
  void* memory_ = nullptr;
};

// The statement that a fiber works on. A report shows the note of the fiber that crashed, and the
// busy notes of the others. Only its fiber may change it.
class CrashNote {
 public:
  static constexpr size_t kBytesMax = 1024;
  struct Slot;

  CrashNote() = default;
  ~CrashNote() { Release(); }
  CrashNote(const CrashNote&) = delete;
  CrashNote& operator=(const CrashNote&) = delete;

  // Copies the start of the text, and marks the note as busy.
  void Set(std::string_view text);
  // Keeps the text, but ends the mark.
  void SetIdle();
  void Release();
  const Slot* slot() const { return slot_; }

 private:
  Slot* slot_ = nullptr;  // taken by the first Set()
};

// Returns the note of the running fiber, or null outside a fiber. Defined in fiber.cc.
CrashNote* CurrentCrashNote();

}  // namespace borealis::env
