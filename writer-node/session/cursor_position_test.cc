#include "writer-node/session/cursor_position.h"

#include <gtest/gtest.h>

#include <string>

namespace borealis::session {
namespace {

// Reads 100 rows of 64 KiB each, and returns the SQLSTATE of going back by one.
std::string GoBackAfterManyRows(CursorPosition::Scroll scroll) {
  CursorPosition cursor(scroll, {});
  const auto source = [](sql::Row* row) -> sql::SqlResult<bool> {
    *row = {sql::Datum::String(std::string(size_t{64} << 10, 'x'))};
    return true;
  };
  const auto sink = [](const sql::Row&) { return sql::SqlStatus(); };
  EXPECT_EQ(*cursor.Fetch(parser::FetchDirection::kForward, 100, source, sink), 100);
  return std::string(cursor.Fetch(parser::FetchDirection::kBackward, 1, source, sink).sqlstate());
}

TEST(CursorPosition, KeepsManyRowsOnlyIfAskedTo) {
  EXPECT_EQ(GoBackAfterManyRows(CursorPosition::Scroll::kAlways), "00000");
  EXPECT_EQ(GoBackAfterManyRows(CursorPosition::Scroll::kWhileSmall), "55000");
}

}  // namespace
}  // namespace borealis::session
