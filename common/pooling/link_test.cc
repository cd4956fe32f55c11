#include "common/pooling/link.h"

#include <gtest/gtest.h>

namespace borealis::pooling {
namespace {

// Release 0.2 writes the beginning of each frame, and ignores the rest when it reads.
TEST(LinkTest, AnOpenOfAnOlderProxyDescribesNoClient) {
  Open open;
  open.state = {{"t", "token"}};
  const Bytes older = EncodeOpen(open);
  EXPECT_FALSE(DecodeOpen(older)->describes_client);
  open.describes_client = true;
  EXPECT_TRUE(DecodeOpen(EncodeOpen(open))->describes_client);
  EXPECT_EQ(DecodeOpen(EncodeOpen(open))->certificate_name, std::nullopt);
  open.certificate_name = "ann";
  EXPECT_TRUE(EncodeOpen(open).starts_with(older));
  EXPECT_EQ(DecodeOpen(EncodeOpen(open))->certificate_name, "ann");
}

TEST(LinkTest, AnOlderWriterHasNoRules) {
  WriterLoad load;
  load.has_rules = true;
  Bytes payload = EncodeWriterLoad(load);
  EXPECT_TRUE(DecodeWriterLoad(payload)->has_rules);
  payload.pop_back();
  EXPECT_FALSE(DecodeWriterLoad(payload)->has_rules);
}

}  // namespace
}  // namespace borealis::pooling
