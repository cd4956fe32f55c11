// The templates of to_char() and to_number() for numbers, parsed into tokens.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/error.h"

namespace borealis::sql::number_format {

enum class Mark : uint8_t {
  kText,
  kDigit,      // 9 or 0
  kPoint,      // . or D
  kGroup,      // , or G
  kCurrency,   // L
  kSign,       // S: beside the number
  kMinus,      // MI: where it stands, as the next two
  kPlus,       // PL
  kPlusMinus,  // SG
  kAngle,      // PR: <12>
  kOrdinal,    // TH
  kShift,      // V
  kExponent,   // EEEE
  kRoman,      // RN
  kFill,       // FM
  kNone,       // B, C and SP, which have no effect in PostgreSQL either
};

struct Token {
  Mark mark = Mark::kText;
  std::string text;  // as written
};

struct NumberFormat {
  std::vector<Token> tokens;
  bool fill = true;
  int whole = 0, fraction = 0;  // digits before and after the point
  int shift = 0;                // those after V
  int zero_from = -1;           // the first 0 among the whole digits
  int zero_until = 0;           // how many digits of the fraction a 0 demands
  size_t last_digit = 0;        // a token
  bool sign_leads = false;      // S is written before the number, not after it
  uint32_t seen = 0;            // marks

  bool Has(std::initializer_list<Mark> marks) const {
    for (Mark m : marks) {
      if ((seen >> static_cast<int>(m) & 1) != 0) return true;
    }
    return false;
  }
};

// 42601 for patterns that contradict each other; 0A000 for 0 after V, and for RN beside digits.
SqlResult<NumberFormat> ParseFormat(std::string_view text);

}  // namespace borealis::sql::number_format
