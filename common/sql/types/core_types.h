// What the definitions of types share. Internal to this module.
#pragma once

#include <string>
#include <string_view>

#include "common/sql/io.h"
#include "common/sql/registry.h"

namespace borealis::sql {

// Returns the most general type whose values are of this kind.
TypeOid TypeOfKind(DatumKind kind);

// Returns BaseType(type) with the collation of `type`, which may differ from its domain's.
Type CollatedBaseType(const Type& type);

// Returns 22P02 for `text`, which is no value of the type named `type`.
SqlStatus InvalidInput(std::string_view type, std::string_view text);
// Returns the error for a binary value that has `actual` bytes instead of `expected`.
SqlStatus WrongBinaryLength(size_t actual, size_t expected);

bool IsInputSpace(char c);
std::string_view TrimInputSpace(std::string_view text);
std::string_view TrimPadding(std::string_view text);  // the trailing blanks of char(n)
// Returns what counts of a string in comparisons: a char(n) without its padding.
std::string_view SignificantText(const Type& type, const Datum& value);
bool EqualsWord(std::string_view text, std::string_view lower_case_word);

void AppendBigEndian(uint64_t value, int bytes, std::string* out);
int64_t ReadBigEndian(std::string_view bytes, bool is_signed);

// Makes `type` an integer of `length` bytes, with its order and binary format.
void DefineAsInteger(TypeInfo* type, int16_t length, TypeCategory category);
SqlResult<Datum> ReadOid(std::string_view text);

// Read and write an array's element or a record's field: its length, or -1, and its bytes.
SqlResult<Datum> ReceiveItem(const Type& type, ByteReader* in, const IoContext& io);
SqlStatus SendItem(const Type& type, const Datum& value, std::string* out, const IoContext& io);

int CompareArrays(const Type& element, const ArrayValue& a, const ArrayValue& b);
// Makes `array` the array type over `element`, except for its OID and name.
void DefineAsArray(TypeInfo* array, const TypeInfo& element);
// Gives `type` the behavior of a row type.
void DefineAsRecord(TypeInfo* type);

// Returns whether a literal of this type has to be read when the statement runs.
bool IsStableLiteral(const Type& type, std::string_view text);
// Returns whether that may be so for any literal.
bool HasStableLiterals(const Type& type);

}  // namespace borealis::sql
