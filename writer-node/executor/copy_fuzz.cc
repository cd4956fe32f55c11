// COPY's text, csv and binary formats: the rows do not depend on how the bytes were cut.
#include "common/base/check.h"
#include "common/testing/fuzz/fuzz.h"
#include "writer-node/executor/copy_parse.h"

namespace borealis::testing {
namespace {

struct Outcome {
  std::vector<std::vector<std::optional<std::string>>> rows;
  bool ok = true;
  friend bool operator==(const Outcome&, const Outcome&) = default;
};

Outcome Parse(const binder::CopyFileOptions& options, ByteView bytes, size_t piece) {
  Outcome outcome;
  executor::CopyParser parser(options, [&](const executor::CopyFields& fields) {
    outcome.rows.emplace_back(fields.begin(), fields.end());
    return sql::SqlStatus::Ok();
  });
  for (size_t at = 0; at < bytes.size() && outcome.ok; at += piece) {
    outcome.ok = parser.Data(bytes.substr(at, piece)).ok();
  }
  if (outcome.ok) outcome.ok = parser.Finish().ok();
  return outcome;
}

}  // namespace

void FuzzOne(ByteView input) {
  ByteReader in(input);
  const uint8_t flags = in.U8();
  const size_t columns = in.U8() % 4;
  const size_t piece = 1 + in.U8() % 16;
  binder::CopyFileOptions options;
  options.columns.assign(columns, "x");
  options.format = static_cast<binder::CopyFileFormat>(flags % 3);
  if ((flags & 4) != 0) options.header = binder::CopyHeader::kPresent;
  if (options.format == binder::CopyFileFormat::kCsv) {
    options.delimiter = ',';
    options.null_text = "";
    if ((flags & 8) != 0) options.escape = '\\';
  }
  const ByteView bytes = in.Take(in.left());
  BOREALIS_CHECK(Parse(options, bytes, piece) == Parse(options, bytes, bytes.size() + 1));
}

std::vector<Bytes> FuzzSeeds() {
  using namespace std::string_view_literals;
  return {FuzzInput(0, "\2\3a\tb\n\\N\t\\x41\\101\\t\n\\.\n"sv),
          FuzzInput(1, "\2\3\"a \"\"q\"\",\n\",b\r\n,\"\"\r\n"sv), FuzzInput(5, "\2\3x,y\n1,2\n"sv),
          FuzzInput(2, "\1\7PGCOPY\n\377\r\n\0\0\0\0\0\0\0\0\0\0\1\0\0\0\2ab\377\377"sv)};
}

}  // namespace borealis::testing
