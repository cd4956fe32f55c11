// The files of the web application. console/web/bundle.mjs generates the definition.
#pragma once

#include <span>
#include <string_view>

namespace borealis::console {

struct Asset {
  std::string_view path;  // in "/assets/", the name has a hash of the content
  std::string_view content_type;
  std::string_view content;
};

// Returns none if the program was built without Node.js.
std::span<const Asset> Assets();

}  // namespace borealis::console
