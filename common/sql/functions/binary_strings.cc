// Functions of bytes: digests, encode() and decode(), and access to single bytes and bits.
#include <openssl/evp.h>

#include <bit>
#include <charconv>

#include "common/sql/functions/text_bodies.h"
#include "common/sql/text/ascii.h"
#include "common/sql/text/utf8.h"

namespace borealis::sql {
namespace {

// Returns bytea, or hexadecimal text.
template <const EVP_MD* (*algorithm)()>
SqlStatus MessageDigest(CallInfo& call, const Datum* a, size_t, Datum* out) {
  const std::string_view bytes = a[0].string_value();
  unsigned char raw[EVP_MAX_MD_SIZE];
  unsigned int size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), raw, &size, algorithm(), nullptr) != 1) {
    return InternalError("could not compute " + std::string(call.function.name) + " hash");
  }
  const std::string_view digest(reinterpret_cast<const char*>(raw), size);
  return call.function.result == oid::kText ? YieldText(ToHex(digest), out)
                                            : YieldText(digest, out);
}

// Writes lines of 76 characters. Each ends with a newline, except a last one that is short or
// padded.
std::string EncodeMimeBase64(std::string_view bytes) {
  constexpr size_t kLineBytes = 57;
  std::string text;
  for (size_t at = 0; at < bytes.size(); at += kLineBytes) {
    const std::string_view part = bytes.substr(at, kLineBytes);
    unsigned char line[77];
    const int size = EVP_EncodeBlock(line, reinterpret_cast<const unsigned char*>(part.data()),
                                     static_cast<int>(part.size()));
    text.append(reinterpret_cast<const char*>(line), size);
    if (part.size() == kLineBytes) text += '\n';
  }
  return text;
}

// OpenSSL's decoder accepts other input than PostgreSQL does, and does not say what is wrong.
SqlResult<std::string> DecodeMimeBase64(std::string_view text) {
  static constexpr std::string_view kDigits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string bytes;
  uint32_t group = 0;
  int digits = 0, bytes_per_group = 3;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == ' ' || c == '\t' || c == '\n' || c == '\r') continue;
    const size_t value = c == '=' ? 0 : kDigits.find(c);
    if (value == std::string_view::npos) {
      return SqlStatus("22023", "invalid symbol \"" +
                                    std::string(text.substr(i, utf8::SequenceLength(c))) +
                                    "\" found while decoding base64 sequence");
    }
    if (c == '=' && bytes_per_group == 3) {
      if (digits < 2) return SqlStatus("22023", "unexpected \"=\" while decoding base64 sequence");
      bytes_per_group = digits - 1;
    }
    group = group << 6 | static_cast<uint32_t>(value);
    if (++digits < 4) continue;
    for (int j = 0; j < bytes_per_group; ++j) bytes += static_cast<char>(group >> (16 - 8 * j));
    digits = 0;
  }
  if (digits == 0) return bytes;
  return SqlStatus("22023", "invalid base64 end sequence")
      .WithHint("Input data is missing padding, is truncated, or is otherwise corrupted.");
}

std::string EncodeOctalEscapes(std::string_view bytes) {
  std::string text;
  for (char c : bytes) {
    const unsigned char byte = static_cast<unsigned char>(c);
    if (byte != 0 && byte < 0x80) {
      text.append(c == '\\' ? 2 : 1, c);
      continue;
    }
    text += '\\';
    for (int shift : {6, 3, 0}) text += static_cast<char>('0' + (byte >> shift & 7));
  }
  return text;
}

SqlStatus UnknownByteFormat(const Datum& name) {
  return SqlStatus("22023", "unrecognized encoding: \"" + std::string(name.string_value()) + "\"");
}

SqlStatus EncodeBytes(CallInfo&, const Datum* a, size_t, Datum* out) {
  const std::string format = ascii::Lower(a[1].string_value());
  if (format == "hex") return YieldText(ToHex(a[0].string_value()), out);
  if (format == "base64") return YieldText(EncodeMimeBase64(a[0].string_value()), out);
  if (format == "escape") return YieldText(EncodeOctalEscapes(a[0].string_value()), out);
  return UnknownByteFormat(a[1]);
}

SqlStatus DecodeBytes(CallInfo&, const Datum* a, size_t, Datum* out) {
  const std::string format = ascii::Lower(a[1].string_value());
  const std::string_view text = a[0].string_value();
  if (format == "base64") {
    SQL_ASSIGN_OR_RETURN(const std::string bytes, DecodeMimeBase64(text));
    return YieldText(bytes, out);
  }
  if (format != "hex" && format != "escape") return UnknownByteFormat(a[1]);
  if (format == "escape" && text.starts_with("\\x")) {
    return SqlStatus("22P02", "invalid input syntax for type bytea");
  }
  // The other two are the input formats of bytea.
  SQL_ASSIGN_OR_RETURN(
      *out, TextInput({oid::kBytea, -1}, std::string(format == "hex" ? "\\x" : "").append(text)));
  return {};
}

// Reads, or with a third argument replaces, a byte or a bit. Bit 0 is the lowest of the first byte.
template <int bits>
SqlStatus AccessBits(CallInfo&, const Datum* a, size_t n, Datum* out) {
  const std::string_view bytes = a[0].string_value();
  const int64_t index = a[1].int_value(), count = static_cast<int64_t>(bytes.size()) * 8 / bits;
  if (index < 0 || index >= count) {
    return SqlStatus("2202E", "index " + std::to_string(index) + " out of valid range, 0.." +
                                  std::to_string(count - 1));
  }
  const size_t at = index * bits / 8;
  const int shift = static_cast<int>(index * bits % 8), mask = (1 << bits) - 1;
  if (n == 2) return YieldCount(bytes[at] >> shift & mask, out);
  const int64_t value = a[2].int_value();
  if (bits == 1 && value != 0 && value != 1) return SqlStatus("22023", "new bit must be 0 or 1");
  std::string result(bytes);
  result[at] = static_cast<char>((result[at] & ~(mask << shift)) | (value & mask) << shift);
  return YieldText(result, out);
}

SqlStatus CountSetBits(CallInfo&, const Datum* a, size_t, Datum* out) {
  size_t count = 0;
  for (char byte : a[0].string_value()) count += std::popcount(static_cast<unsigned char>(byte));
  return YieldCount(count, out);
}

template <typename Unsigned>
SqlStatus IntegerToHex(CallInfo&, const Datum* a, size_t, Datum* out) {
  char digits[16];
  char* end =
      std::to_chars(digits, std::end(digits), static_cast<Unsigned>(a[0].int_value()), 16).ptr;
  return YieldText(std::string_view(digits, end), out);
}

}  // namespace

void RegisterBinaryStringFunctions(RegistryBuilder* b) {
  constexpr TypeOid kText = oid::kText, kBytea = oid::kBytea, kInt = oid::kInt4;
  b->Add("md5", {kText}, kText, MessageDigest<EVP_md5>);
  b->Add("md5", {kBytea}, kText, MessageDigest<EVP_md5>);
  b->Add("sha224", {kBytea}, kBytea, MessageDigest<EVP_sha224>);
  b->Add("sha256", {kBytea}, kBytea, MessageDigest<EVP_sha256>);
  b->Add("sha384", {kBytea}, kBytea, MessageDigest<EVP_sha384>);
  b->Add("sha512", {kBytea}, kBytea, MessageDigest<EVP_sha512>);
  b->Add("encode", {kBytea, kText}, kText, EncodeBytes);
  b->Add("decode", {kText, kText}, kBytea, DecodeBytes);
  b->Add("get_byte", {kBytea, kInt}, kInt, AccessBits<8>);
  b->Add("set_byte", {kBytea, kInt, kInt}, kBytea, AccessBits<8>);
  b->Add("get_bit", {kBytea, oid::kInt8}, kInt, AccessBits<1>);
  b->Add("set_bit", {kBytea, oid::kInt8, kInt}, kBytea, AccessBits<1>);
  b->Add("bit_count", {kBytea}, oid::kInt8, CountSetBits);
  b->Add("to_hex", {kInt}, kText, IntegerToHex<uint32_t>);
  b->Add("to_hex", {oid::kInt8}, kText, IntegerToHex<uint64_t>);
}

}  // namespace borealis::sql
