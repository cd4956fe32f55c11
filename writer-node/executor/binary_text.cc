#include "writer-node/executor/binary_text.h"

#include "common/sql/extensions/extension_types.h"
#include "common/sql/ranges/range.h"
#include "common/sql/search/tsvector.h"
#include "common/sql/types/xml.h"
#include "common/sql/user_types.h"

namespace borealis::executor {
namespace {

using sql::Datum;
using sql::SqlStatus;

// Some of these start with a version byte, which is the same character in every encoding.
bool IsWhollyText(const sql::TypeInfo& type) {
  using namespace sql::oid;
  for (const sql::TypeOid oid : {kUnknown, kCstring, kPgNodeTree, kRefcursor, kCitext, kJson,
                                 kJsonb, kJsonpath, kLtree, kLquery, kLtxtquery, kXml}) {
    if (type.oid == oid) return true;
  }
  return type.category == sql::TypeCategory::kString || type.category == sql::TypeCategory::kEnum;
}

// Copies a value in its binary format, with its text converted and its lengths adjusted. It checks
// only what it needs to find the text; the type's receive function checks the rest.
class BinaryTranscoder {
 public:
  using Convert = SqlStatus (*)(const sql::Encoding&, std::string_view, std::string*);

  BinaryTranscoder(const sql::Encoding& encoding, Convert convert, Bytes* out)
      : encoding_(encoding), convert_(convert), out_(out) {}

  // `value` is what the bytes stand for, or null on input. Only it knows the fields of an anonymous
  // record, which cannot be received.
  SqlStatus Value(const sql::Type& declared, const Datum* value, ByteView bytes) {
    const sql::Type& type = sql::BaseType(declared);
    const sql::TypeInfo* info = sql::FindType(type);
    if (info != nullptr && IsWhollyText(*info)) return convert_(encoding_, bytes, out_);
    ByteReader in(bytes);
    if (info != nullptr) SQL_RETURN_IF_ERROR(Parts(type, *info, value, &in));
    if (!in.ok()) return {"22P03", "insufficient data left in message"};
    Copy(&in, in.left());
    return {};
  }

 private:
  SqlStatus Parts(const sql::Type& type, const sql::TypeInfo& info, const Datum* value,
                  ByteReader* in) {
    if (info.kind == sql::DatumKind::kArray) return Array(type, value, in);
    if (info.kind == sql::DatumKind::kRecord) return Record(type, value, in);
    if (info.type_type == 'r') return Range(type, in);
    if (info.type_type == 'm') return Multirange(type, in);
    if (type.oid == sql::oid::kTsvector) return TsVector(in);
    if (type.oid == sql::oid::kTsquery) return TsQuery(in);
    if (type.oid != sql::oid::kHstore) return {};
    for (uint64_t left = uint64_t{2} * CopyWord(in); left > 0 && in->ok(); --left) {
      SQL_RETURN_IF_ERROR(Item({sql::oid::kText}, nullptr, in));
    }
    return {};
  }

  void Copy(ByteReader* in, size_t bytes) { *out_ += in->Take(bytes); }

  uint8_t CopyByte(ByteReader* in) {
    const uint8_t byte = in->U8();
    PutU8(out_, byte);
    return byte;
  }

  uint32_t CopyWord(ByteReader* in) {
    const uint32_t word = in->U32BE();
    PutU32BE(out_, word);
    return word;
  }

  // Copies a length, or -1 for null, and lets `content` convert that many bytes.
  template <typename Content>
  SqlStatus Sized(ByteReader* in, const Content& content) {
    const uint32_t length = CopyWord(in);
    if (length == UINT32_MAX) return {};
    const ByteView bytes = in->Take(length);
    if (!in->ok()) return {};
    const size_t start = out_->size();
    SQL_RETURN_IF_ERROR(content(bytes));
    SetU32(out_->data() + start - 4,
           __builtin_bswap32(static_cast<uint32_t>(out_->size() - start)));
    return {};
  }

  SqlStatus Item(const sql::Type& type, const Datum* value, ByteReader* in) {
    return Sized(in, [&](ByteView bytes) { return Value(type, value, bytes); });
  }

  SqlStatus Array(const sql::Type& type, const Datum* value, ByteReader* in) {
    const uint32_t rank = CopyWord(in);
    CopyWord(in);
    const sql::TypeOid sent = CopyWord(in);
    if (rank > sql::kArrayDimensionsMax) return {};
    Copy(in, size_t{8} * rank);
    sql::Type element = sql::ElementType(type);
    if (value != nullptr && element.definition == nullptr) element = {sent};  // of anyarray
    for (size_t i = 0; in->left() > 0; ++i) {
      SQL_RETURN_IF_ERROR(
          Item(element, value == nullptr ? nullptr : &value->array_value().elements[i], in));
    }
    return {};
  }

  SqlStatus Record(const sql::Type& type, const Datum* value, ByteReader* in) {
    const sql::TypeDefinitionPtr row =
        value != nullptr ? sql::RecordFields(type, *value) : type.definition;
    if (row == nullptr || CopyWord(in) != row->fields.size()) return {};
    for (size_t i = 0; i < row->fields.size(); ++i) {
      CopyWord(in);
      SQL_RETURN_IF_ERROR(Item(row->fields[i].type,
                               value == nullptr ? nullptr : &value->record_value().fields[i], in));
    }
    return {};
  }

  // A byte of flags, and the bounds that are finite.
  SqlStatus Range(const sql::Type& type, ByteReader* in) {
    CopyByte(in);
    while (in->left() > 0) {
      SQL_RETURN_IF_ERROR(Item(sql::FindRangeFamily(type)->subtype, nullptr, in));
    }
    return {};
  }

  SqlStatus Multirange(const sql::Type& type, ByteReader* in) {
    CopyWord(in);
    while (in->left() > 0) {
      SQL_RETURN_IF_ERROR(Sized(in, [&](ByteView bytes) {
        ByteReader range(bytes);
        SqlStatus status = Range(type, &range);
        if (!range.ok()) in->Fail();
        return status;
      }));
    }
    return {};
  }

  SqlStatus ZeroTerminated(ByteReader* in) {
    std::string text;
    while (const uint8_t byte = in->U8()) text += static_cast<char>(byte);
    SQL_RETURN_IF_ERROR(convert_(encoding_, text, out_));
    PutU8(out_, 0);
    return {};
  }

  // For each lexeme its text, and its positions behind their number; all of 16 bits.
  SqlStatus TsVector(ByteReader* in) {
    for (uint32_t left = CopyWord(in); left > 0 && in->ok(); --left) {
      SQL_RETURN_IF_ERROR(ZeroTerminated(in));
      const size_t high = CopyByte(in);
      Copy(in, 2 * (high << 8 | CopyByte(in)));
    }
    return {};
  }

  // A lexeme has its weights, a prefix flag and its text. Only the phrase operator has an operand.
  SqlStatus TsQuery(ByteReader* in) {
    constexpr uint8_t kLexemeItem = 1, kPhraseOperator = 4;
    for (CopyWord(in); in->left() > 0;) {
      if (CopyByte(in) == kLexemeItem) {
        Copy(in, 2);
        SQL_RETURN_IF_ERROR(ZeroTerminated(in));
      } else if (CopyByte(in) == kPhraseOperator) {
        Copy(in, 2);
      }
    }
    return {};
  }

  const sql::Encoding& encoding_;
  const Convert convert_;
  Bytes* const out_;
};

}  // namespace

sql::SqlResult<Datum> ReadBinaryValue(const sql::Encoding& encoding, const sql::Type& type,
                                      ByteView bytes, const sql::IoContext& io) {
  if (!sql::NeedsConversion(encoding)) return sql::BinaryInput(type, bytes, io);
  Bytes utf8;
  SQL_RETURN_IF_ERROR(
      BinaryTranscoder(encoding, sql::ConvertToUtf8, &utf8).Value(type, nullptr, bytes));
  return sql::BinaryInput(type, utf8, io);
}

SqlStatus AppendBinaryValue(const sql::Encoding& encoding, const sql::Type& type,
                            const Datum& value, const sql::IoContext& io, Bytes* out) {
  if (!sql::NeedsConversion(encoding)) return sql::BinaryOutput(type, value, out, io);
  Bytes utf8;
  SQL_RETURN_IF_ERROR(sql::BinaryOutput(type, value, &utf8, io));
  return BinaryTranscoder(encoding, sql::ConvertFromUtf8, out).Value(type, &value, utf8);
}

}  // namespace borealis::executor
