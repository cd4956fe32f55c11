// The entries of status.waitingFor.
#pragma once

#include <string>

namespace borealis::reconcile {

enum class Severity {
  kNotice,    // the cluster works and stays Ready
  kProgress,  // resolves itself
  kBlocked,   // needs a person: the cluster is Stalled
};

// A feature defines its own reasons in its own files.
struct Reason {
  const char* name;
  Severity severity;
};

struct Waiting {
  Reason reason;
  std::string what, resolve;
};

inline constexpr Reason kObjectRefused{"Refused", Severity::kBlocked};
inline constexpr Reason kForeignObject{"NameTaken", Severity::kBlocked};
inline constexpr Reason kIdentityUnusable{"IdentityUnusable", Severity::kBlocked};
inline constexpr Reason kVolumeUnusable{"VolumeUnusable", Severity::kBlocked};
inline constexpr Reason kZonesMissing{"ZonesMissing", Severity::kBlocked};
inline constexpr Reason kMemberGone{"MemberGone", Severity::kProgress};
inline constexpr Reason kMembersChanging{"MembersChanging", Severity::kProgress};
inline constexpr Reason kWindowClosed{"MaintenanceWindow", Severity::kNotice};

}  // namespace borealis::reconcile
