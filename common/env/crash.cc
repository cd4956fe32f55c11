// The handler may interrupt any code, also the allocator, and the heap may be damaged. So it uses
// only system calls, fixed buffers and lock-free atomics. The exception is backtrace(), which can
// wait for the loader's lock; it therefore comes last, and an alarm ends a report that hangs there
// or on a full pipe.
#include "common/env/crash.h"

#include <execinfo.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstring>
#include <ctime>
#include <mutex>

#include "common/env/symbols.h"

namespace borealis::env {

// Slots are never freed, so the handler can walk their list at any time.
struct CrashNote::Slot {
  // Odd while the text changes. A torn copy could lose a quote, and so expose a value.
  mutable std::atomic<uint32_t> changes{0};
  std::atomic<bool> busy{false};
  std::atomic<size_t> size{0};
  std::array<char, kBytesMax> text{};
  Slot* next = nullptr;       // of all slots; constant once it is listed
  Slot* next_free = nullptr;  // guarded by free_slots_mutex
};

namespace {

constexpr size_t kSignalStackBytes = 128u << 10;
constexpr int kFramesMax = 64;
constexpr int kOtherNotesMax = 32;
constexpr unsigned kReportSecondsMax = 5;

struct CrashSignal {
  int number;
  const char* name;
  struct sigaction earlier = {};
};

// These three are constant after LogCrashes().
std::array<CrashSignal, 5> crash_signals = {{{SIGSEGV, "SIGSEGV"},
                                             {SIGBUS, "SIGBUS"},
                                             {SIGFPE, "SIGFPE"},
                                             {SIGILL, "SIGILL"},
                                             {SIGABRT, "SIGABRT"}}};
const char* crash_component = "";
RedactNote redact_note = nullptr;

std::atomic<int> reported_signal{0};
std::atomic<pid_t> reporting_thread{0};
std::atomic<bool> report_done{false};

std::atomic<CrashNote::Slot*> all_slots{nullptr};
std::mutex free_slots_mutex;
CrashNote::Slot* free_slots = nullptr;

// One line of the log. It is cut at a length that a pipe takes in one piece.
class CrashLine {
 public:
  explicit CrashLine(std::string_view message) {
    timespec now{};
    clock_gettime(CLOCK_REALTIME, &now);
    const std::chrono::year_month_day day{
        std::chrono::sys_days(std::chrono::days(now.tv_sec / 86400))};
    const auto second = static_cast<uint64_t>(now.tv_sec % 86400);
    Number(static_cast<uint64_t>(static_cast<int>(day.year()))).Text("-");
    Number(static_cast<unsigned>(day.month()), 2).Text("-");
    Number(static_cast<unsigned>(day.day()), 2).Text("T");
    Number(second / 3600, 2).Text(":").Number(second / 60 % 60, 2).Text(":");
    Number(second % 60, 2).Text(".").Number(static_cast<uint64_t>(now.tv_nsec / 1000), 6);
    Text("Z error ").Text(crash_component).Text(" ").Text(message);
  }

  CrashLine& Text(std::string_view text) {
    size_ += text.copy(bytes_.data() + size_, bytes_.size() - 1 - size_);
    return *this;
  }

  CrashLine& Number(uint64_t value, ptrdiff_t width = 1, int base = 10) {
    std::array<char, 24> digits{};
    char* const end = std::to_chars(digits.begin(), digits.end(), value, base).ptr;
    for (ptrdiff_t n = end - digits.begin(); n < width; ++n) Text("0");
    return Text({digits.begin(), end});
  }

  CrashLine& Hex(uint64_t value) { return Text("0x").Number(value, 1, 16); }

  CrashLine& Quoted(std::string_view text) {
    Text("\"");
    for (const char& c : text) {
      if (c == '"' || c == '\\') Text("\\");
      Text(static_cast<unsigned char>(c) < ' ' ? " " : std::string_view(&c, 1));
    }
    return Text("\"");
  }

  void Write() {
    bytes_[size_++] = '\n';
    [[maybe_unused]] const ssize_t written = write(STDERR_FILENO, bytes_.data(), size_);
  }

 private:
  std::array<char, 4096> bytes_{};
  size_t size_ = 0;
};

void LogNote(std::string_view message, const CrashNote::Slot& slot) {
  std::array<char, CrashNote::kBytesMax> copy{}, redacted{};
  const uint32_t changes = slot.changes.load();
  const size_t size = slot.size.load();
  std::memcpy(copy.data(), slot.text.data(), size);
  // The addition orders the copy before it, which a load would not.
  if (changes % 2 != 0 || slot.changes.fetch_add(0) != changes || size == 0) return;
  const size_t length = redact_note({copy.data(), size}, redacted);
  CrashLine(message).Text(" statement=").Quoted({redacted.data(), length}).Write();
}

void LogNotes() {
  if (redact_note == nullptr) return;
  const CrashNote* const note = CurrentCrashNote();
  const CrashNote::Slot* const own = note != nullptr ? note->slot() : nullptr;
  if (own != nullptr) LogNote("crashed in statement", *own);
  int others = 0;
  for (const auto* slot = all_slots.load(); slot != nullptr; slot = slot->next) {
    if (slot == own || !slot->busy.load()) continue;
    if (++others > kOtherNotesMax) return;
    LogNote("crashed beside statement", *slot);
  }
}

void LogStack() {
  std::array<void*, kFramesMax> frames{};
  const auto count = static_cast<size_t>(backtrace(frames.data(), kFramesMax));
  for (size_t i = 0; i < count; ++i) {
    const CodeLocation at = LocateCode(reinterpret_cast<uintptr_t>(frames[i]));
    CrashLine line("crash stack");
    line.Text(" frame=").Number(i).Text(" file=").Quoted(at.file).Text(" offset=").Hex(at.offset);
    if (!at.function.empty()) line.Text(" function=").Text(at.function);
    line.Write();
  }
}

[[noreturn]] void DieOf(int number) {
  std::signal(number, SIG_DFL);
  sigset_t only;
  sigemptyset(&only);
  sigaddset(&only, number);
  pthread_sigmask(SIG_UNBLOCK, &only, nullptr);
  raise(number);
  // The kernel drops a signal that the first process of a container sends itself.
  _exit(128 + number);
}

void Report(const CrashSignal& signal, const siginfo_t& info) {
  reported_signal = signal.number;
  std::signal(SIGALRM, [](int) { DieOf(reported_signal); });
  alarm(kReportSecondsMax);
  CrashLine line("crashed");
  line.Text(" signal=").Text(signal.name);
  if (info.si_code > 0) {
    line.Text(" address=").Hex(reinterpret_cast<uintptr_t>(info.si_addr));
  } else if (info.si_pid != getpid()) {
    line.Text(" sent_by=").Number(static_cast<uint64_t>(info.si_pid));
  }
  line.Write();
  LogNotes();
  LogStack();
  alarm(0);
  report_done = true;
}

void OnCrashSignal(int number, siginfo_t* info, void* context) {
  const CrashSignal& signal = *std::ranges::find(crash_signals, number, &CrashSignal::number);
  pid_t reporter = 0;
  if (reporting_thread.compare_exchange_strong(reporter, gettid())) {
    Report(signal, *info);
  } else if (reporter == gettid()) {
    DieOf(reported_signal);  // the report itself has crashed, or a sanitizer aborts after its own
  } else {
    // Ending the process now would cut off the other thread's report, which the alarm bounds.
    const timespec pause{0, 10'000'000};
    while (!report_done) nanosleep(&pause, nullptr);
  }
  if ((signal.earlier.sa_flags & SA_SIGINFO) != 0 && signal.earlier.sa_sigaction != nullptr) {
    signal.earlier.sa_sigaction(number, info, context);
  }
  DieOf(number);
}

}  // namespace

void LogCrashes(const char* component, RedactNote redact) {
  crash_component = component;
  redact_note = redact;
  // The first call loads the unwinder, which allocates.
  void* frame = nullptr;
  backtrace(&frame, 1);
  NoteLoadedFiles();
  [[maybe_unused]] static const auto* const main_stack = new SignalStack();
  struct sigaction action = {};
  action.sa_sigaction = OnCrashSignal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER;
  sigemptyset(&action.sa_mask);
  for (CrashSignal& signal : crash_signals) sigaction(signal.number, &action, &signal.earlier);
}

SignalStack::SignalStack() {
  stack_t stack{};
  if (sigaltstack(nullptr, &stack) != 0 || (stack.ss_flags & SS_DISABLE) == 0) return;
  void* const memory = mmap(nullptr, kSignalStackBytes, PROT_READ | PROT_WRITE,
                            MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK | MAP_NORESERVE, -1, 0);
  if (memory == MAP_FAILED) return;
  memory_ = memory;
  stack = {.ss_sp = memory, .ss_flags = 0, .ss_size = kSignalStackBytes};
  sigaltstack(&stack, nullptr);
}

SignalStack::~SignalStack() {
  if (memory_ == nullptr) return;
  const stack_t none{.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
  sigaltstack(&none, nullptr);
  munmap(memory_, kSignalStackBytes);
}

void CrashNote::Set(std::string_view text) {
  if (slot_ == nullptr) {
    const std::lock_guard lock(free_slots_mutex);
    if (free_slots == nullptr) {
      free_slots = new Slot();
      free_slots->next = all_slots;
      all_slots = free_slots;
    }
    slot_ = free_slots;
    free_slots = slot_->next_free;
  }
  ++slot_->changes;
  slot_->size.store(text.copy(slot_->text.data(), kBytesMax), std::memory_order_relaxed);
  ++slot_->changes;
  slot_->busy.store(true, std::memory_order_relaxed);
}

void CrashNote::SetIdle() {
  if (slot_ != nullptr) slot_->busy.store(false, std::memory_order_relaxed);
}

void CrashNote::Release() {
  if (slot_ == nullptr) return;
  SetIdle();
  const std::lock_guard lock(free_slots_mutex);
  slot_->next_free = free_slots;
  free_slots = slot_;
  slot_ = nullptr;
}

}  // namespace borealis::env
