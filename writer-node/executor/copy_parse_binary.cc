// Reads COPY's binary format: a header, tuples of length-prefixed fields, and an optional trailer.
#include "writer-node/executor/copy_parse.h"

namespace borealis::executor {

using sql::SqlStatus;

SqlStatus CopyParser::TakeBinaryHeader(bool at_end) {
  constexpr size_t kFlagsAt = kCopySignature.size();
  constexpr size_t kExtensionAt = kFlagsAt + 8;
  const auto invalid = [](const std::string& why) {
    return SqlStatus("22P04", "invalid COPY file header (" + why + ")");
  };
  if (buffer_.size() < kExtensionAt && !at_end) return {};
  if (!buffer_.starts_with(kCopySignature)) return {"22P04", "COPY file signature not recognized"};
  if (buffer_.size() < kFlagsAt + 4) return invalid("missing flags");
  const uint32_t critical = GetU32BE(buffer_.data() + kFlagsAt) >> 16;
  if ((critical & 1) != 0) return invalid("WITH OIDS");
  if (critical != 0) return {"22P04", "unrecognized critical flags in COPY file header"};
  if (buffer_.size() < kExtensionAt) return invalid("missing length");
  const size_t extension = GetU32BE(buffer_.data() + kFlagsAt + 4);
  if (extension > INT32_MAX) return invalid("missing length");
  if (buffer_.size() < kExtensionAt + extension) {
    return at_end ? invalid("wrong length") : SqlStatus();
  }
  buffer_.erase(0, kExtensionAt + extension);
  header_seen_ = true;
  line_ = 1;
  return {};
}

sql::SqlResult<size_t> CopyParser::SplitTuple(ByteView data) {
  ByteReader in(data);
  const auto count = static_cast<int16_t>(__builtin_bswap16(in.U16()));
  if (count == -1) {
    ended_ = true;
    return size_t{2};
  }
  if (static_cast<size_t>(count) != options_.columns.size()) {
    return SqlStatus("22P04", "row field count is " + std::to_string(count) + ", expected " +
                                  std::to_string(options_.columns.size()));
  }
  fields_.assign(options_.columns.size(), std::nullopt);
  for (std::optional<ByteView>& value : fields_) {
    const auto length = static_cast<int32_t>(in.U32BE());
    if (in.ok() && length < -1) return SqlStatus("22P04", "invalid field size");
    if (length >= 0) value = in.Take(static_cast<size_t>(length));
    if (!in.ok()) return size_t{0};
  }
  return data.size() - in.left();
}

// As in PostgreSQL, the data may end without the trailer.
SqlStatus CopyParser::TakeTuples(bool at_end) {
  if (!header_seen_) SQL_RETURN_IF_ERROR(TakeBinaryHeader(at_end));
  if (!header_seen_) return {};
  size_t done = 0;
  while (!ended_ && buffer_.size() - done >= 2) {
    SQL_ASSIGN_OR_RETURN(const size_t size, SplitTuple(ByteView(buffer_).substr(done)));
    if (size == 0 && at_end) return {"22P04", "unexpected EOF in COPY data"};
    if (size == 0) break;
    done += size;
    if (ended_) break;
    SQL_RETURN_IF_ERROR(on_row_(fields_));
    line_++;
  }
  buffer_.erase(0, done);
  if (ended_ && !buffer_.empty()) return {"22P04", "received copy data after EOF marker"};
  return {};
}

}  // namespace borealis::executor
