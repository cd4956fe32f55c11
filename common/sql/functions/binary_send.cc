// The functions that return a value in the protocol's binary format, such as float8send.
#include "common/sql/functions_internal.h"

namespace borealis::sql {

void RegisterSendFunctions(RegistryBuilder* builder) {
  using namespace oid;
  static constexpr std::pair<TypeOid, std::string_view> kFunctions[] = {
      {kBool, "boolsend"},        {kInt2, "int2send"},          {kInt4, "int4send"},
      {kInt8, "int8send"},        {kFloat4, "float4send"},      {kFloat8, "float8send"},
      {kNumeric, "numeric_send"}, {kUuid, "uuid_send"},         {kJson, "json_send"},
      {kJsonb, "jsonb_send"},     {kInet, "inet_send"},         {kCidr, "cidr_send"},
      {kMacaddr, "macaddr_send"}, {kMacaddr8, "macaddr8_send"}, {kBit, "bit_send"},
      {kVarbit, "varbit_send"},   {kJsonpath, "jsonpath_send"}};
  for (const auto& [type, name] : kFunctions) {
    builder->Add(
        name, {type}, kBytea, SQL_BODY {
          Bytes bytes;
          SQL_RETURN_IF_ERROR(BinaryOutput(Type{call.function.args[0]}, a[0], &bytes));
          *out = Datum::String(bytes);
          return {};
        });
  }
}

}  // namespace borealis::sql
