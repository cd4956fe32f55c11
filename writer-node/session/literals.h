// Turns the literals of a simple query into parameters, so that its plan can be shared. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace borealis::session {

struct ParameterizedText {
  std::string text;                 // with $1.. in the place of literals
  std::vector<uint32_t> types;      // that of a number; 0 for a string, whose type is inferred
  std::vector<std::string> values;  // in text format
};

// Replaces a literal only where it is a whole operand and nothing but a value: in `column = 1`, in
// `column = column + 1`, and as an item of INSERT's VALUES. Returns none if there is no such
// literal, or if the text is anything but one plainly written SELECT, INSERT, UPDATE or DELETE.
std::optional<ParameterizedText> ParameterizeLiterals(std::string_view text);

}  // namespace borealis::session
