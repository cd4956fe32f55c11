#include "bench/tpcc/inputs.h"

#include <array>
#include <cstdlib>
#include <string_view>

namespace borealis::tpcc {

int Inputs::Between(int low, int high) {
  const int values = high - low + 1;
  return low + static_cast<int>(random_.Uniform(static_cast<uint64_t>(values)));
}

std::string Inputs::Letters(int length_min, int length_max) {
  constexpr std::string_view kAlphabet =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
  constexpr size_t kLettersPerDraw = 10;  // 62^10 < 2^64
  std::string text(static_cast<size_t>(Between(length_min, length_max)), ' ');
  uint64_t bits = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (i % kLettersPerDraw == 0) bits = random_.U64();
    text[i] = kAlphabet[bits % kAlphabet.size()];
    bits /= kAlphabet.size();
  }
  return text;
}

std::string Inputs::Digits(int length) {
  std::string text(static_cast<size_t>(length), '0');
  for (char& digit : text) digit = static_cast<char>('0' + Between(0, 9));
  return text;
}

// This is the specification's NURand(A, x, y), with `shift` as its constant C.
int Inputs::NonUniform(int mask, int shift, int low, int high) {
  const int bits = Between(0, mask);
  return ((bits | Between(low, high)) + shift) % (high - low + 1) + low;
}

int Inputs::Item() {
  return NonUniform(8191, 4242, 1, scale_.items);
}

int Inputs::Customer() {
  return NonUniform(1023, 517, 1, scale_.customers);
}

// Clause 2.1.6.1 wants the two constants 65 to 119 apart, but not 96 or 112.
std::string Inputs::LastName(Phase phase) {
  return LastNameOf(NonUniform(255, phase == Phase::kLoad ? 120 : 200, 0, scale_.last_names - 1));
}

int Inputs::RemoteWarehouse(int home) {
  if (scale_.warehouses == 1 || !scale_.remote) return home;
  const int other = Between(1, scale_.warehouses - 1);
  return other < home ? other : other + 1;
}

std::string LastNameOf(int number) {
  constexpr std::array<const char*, 10> kSyllables = {"BAR", "OUGHT", "ABLE",  "PRI",   "PRES",
                                                      "ESE", "ANTI",  "CALLY", "ATION", "EING"};
  std::string name;
  for (const int digit : {number / 100, number / 10 % 10, number % 10}) {
    name += kSyllables[static_cast<size_t>(digit)];
  }
  return name;
}

std::string Decimal(int64_t units, int digits) {
  const auto fraction = static_cast<size_t>(digits);
  std::string text = std::to_string(std::abs(units));
  if (text.size() <= fraction) text.insert(0, fraction + 1 - text.size(), '0');
  text.insert(text.size() - fraction, 1, '.');
  if (units < 0) text.insert(0, 1, '-');
  return text;
}

}  // namespace borealis::tpcc
