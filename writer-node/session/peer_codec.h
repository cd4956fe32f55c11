// Packs the questions and answers that the sessions of different writers exchange.
//
// A record is a u32 length and its fields in order: integers and enums as 8 bytes, doubles as their
// bits, strings with a u32 length, optionals behind a flag. A reader skips what follows the fields
// that it knows, so a later release may append some.
#pragma once

#include <bit>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/status.h"

namespace borealis::session {

template <typename T>
void PackField(Bytes* out, const T& field) {
  if constexpr (std::is_same_v<T, std::string>) {
    PutString(out, field);
  } else if constexpr (std::is_same_v<T, double>) {
    PutU64(out, std::bit_cast<uint64_t>(field));
  } else if constexpr (std::is_same_v<T, std::optional<int64_t>>) {
    PutU8(out, field ? 1 : 0);
    PackField(out, field.value_or(0));
  } else {
    PutU64(out, static_cast<uint64_t>(field));
  }
}

template <typename T>
void UnpackField(ByteReader* in, T* field) {
  if constexpr (std::is_same_v<T, std::string>) {
    *field = in->String();
  } else if constexpr (std::is_same_v<T, double>) {
    *field = std::bit_cast<double>(in->U64());
  } else if constexpr (std::is_same_v<T, std::optional<int64_t>>) {
    const bool present = in->U8() != 0;
    const auto value = static_cast<int64_t>(in->U64());
    *field = present ? T(value) : std::nullopt;
  } else {
    *field = static_cast<T>(in->U64());
  }
}

// Appends a record. T::Fields(record) returns std::tie of its fields.
template <typename T>
void PackRecord(Bytes* out, const T& record) {
  Bytes body;
  std::apply([&](const auto&... field) { (PackField(&body, field), ...); }, T::Fields(record));
  PutString(out, body);
}

template <typename Records>
Bytes PackRecords(const Records& records) {
  Bytes out;
  for (const auto& record : records) PackRecord(&out, record);
  return out;
}

// Returns the records of all answers.
template <typename T>
Result<std::vector<T>> UnpackRecords(const std::vector<Bytes>& answers) {
  std::vector<T> records;
  for (const Bytes& answer : answers) {
    for (ByteReader all(answer); all.left() > 0;) {
      ByteReader in(all.String());
      std::apply([&](auto&... field) { (UnpackField(&in, &field), ...); },
                 T::Fields(records.emplace_back()));
      if (!in.ok()) return Corruption("a message of another writer is malformed");
    }
  }
  return records;
}

// Returns the one record of a question; none if it is malformed.
template <typename T>
std::optional<T> UnpackQuestion(ByteView question) {
  Result<std::vector<T>> records = UnpackRecords<T>({Bytes(question)});
  if (!records.ok() || records->size() != 1) return std::nullopt;
  return std::move(records->front());
}

}  // namespace borealis::session
