// The frames and notes that a proxy and a writer exchange.
#include "common/base/check.h"
#include "common/pooling/census.h"
#include "common/pooling/link.h"
#include "common/pooling/notes.h"
#include "common/testing/fuzz/fuzz.h"

namespace borealis::testing {

void FuzzOne(ByteView input) {
  if (const auto open = pooling::DecodeOpen(input); open.ok()) {
    const Bytes again = pooling::EncodeOpen(*open);
    BOREALIS_CHECK(pooling::EncodeOpen(*pooling::DecodeOpen(again)) == again);
  }
  if (const auto load = pooling::DecodeWriterLoad(input); load.ok()) {
    const Bytes again = pooling::EncodeWriterLoad(*load);
    BOREALIS_CHECK(pooling::EncodeWriterLoad(*pooling::DecodeWriterLoad(again)) == again);
  }
  if (input.size() == 2 * sizeof(uint32_t))
    BOREALIS_CHECK(pooling::EncodeCensusQuestion(pooling::DecodeCensusQuestion(input)) == input);
  std::set<uint64_t> keys;
  pooling::AddCensusAnswer(input, &keys);
  (void)pooling::DecodeNote(input).ok();
}

std::vector<Bytes> FuzzSeeds() {
  pooling::Open open;
  open.user = "app";
  open.describes_client = true;
  open.certificate_name = "app";
  open.state = {{"t", "token"}, {"pS_1", "statement"}};
  pooling::WriterLoad load;
  load.zone = "a";
  std::vector<Bytes> seeds = {pooling::EncodeOpen(open), pooling::EncodeWriterLoad(load)};
  const auto add = [&seeds](const auto& note) {
    Bytes message;
    pooling::AppendNote(&message, note);
    seeds.push_back(message.substr(5));
  };
  add(pooling::StateItem{"t", "token"});
  add(pooling::Progress{.messages_read = 3, .block = 1, .pin = "advisory locks"});
  add(pooling::Intent{{Incarnation(2), 7}, false, "answer"});
  add(pooling::Admission{10, 5});
  seeds.push_back(pooling::EncodeCensusQuestion({10, 0}));
  return seeds;
}

}  // namespace borealis::testing
