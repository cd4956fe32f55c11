// Numbers a session's audit entries, and recognizes those that a restarted statement repeats.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace borealis::session {

// An entry is written before its work is done, so a restart cannot take it back. Instead the trail
// goes back to where the undone work began, and reports the events that come again as repeats. At
// the first one that differs, all that follow are new. Pure.
class AuditTrail {
 public:
  // A statement with more events than these has the later ones logged again when it restarts.
  static constexpr size_t kEventsMax = 1u << 16;

  struct Numbers {
    uint64_t statement = 0;     // counts the client's statements that had an event
    uint64_t substatement = 0;  // counts the events of one of them
    bool repeated = false;
  };

  void BeginStatement();
  Numbers Add(uint64_t fingerprint);
  // Returns a position, at most kEventsMax, to which Rewind() can go back. The statement starts at
  // 0.
  size_t position() const { return position_; }
  void Rewind(size_t position);

 private:
  struct Event {
    uint64_t fingerprint = 0;
    uint64_t substatement = 0;
  };

  uint64_t statement_ = 0;
  uint64_t substatement_ = 0;
  std::vector<Event> events_;
  size_t position_ = 0;
};

}  // namespace borealis::session
