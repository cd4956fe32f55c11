// The version of Borealis. Programs report it, and charts/update-crds copies it into the charts.
#pragma once

namespace borealis {

inline constexpr char kSoftwareVersion[] = "0.3.0";

}  // namespace borealis
