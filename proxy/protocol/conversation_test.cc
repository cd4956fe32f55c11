#include "proxy/protocol/conversation.h"

#include <gtest/gtest.h>

namespace borealis::proxy {
namespace {

using Loss = Conversation::Loss;
using Need = Conversation::Need;
using pooling::Fate;

Bytes Message(char type, ByteView body = "") {
  Bytes out(1, type);
  PutU32BE(&out, static_cast<uint32_t>(body.size() + 4));
  return out.append(body);
}

Bytes Messages(std::string_view types) {
  Bytes out;
  for (const char type : types) out += Message(type);
  return out;
}

template <typename T>
Bytes NoteOf(const T& note) {
  Bytes out;
  pooling::AppendNote(&out, note);
  return out;
}

// Returns the types of the messages, with the SQLSTATE of each error and each status.
std::string Summary(ByteView bytes) {
  std::string text;
  for (; !bytes.empty(); bytes.remove_prefix(MessageSize(bytes))) {
    text += bytes[0];
    if (bytes[0] == 'Z') text += "(" + std::string(bytes.substr(5, 1)) + ")";
    const size_t code = bytes.substr(0, MessageSize(bytes)).find(ByteView("\0C", 2), 5);
    if (bytes[0] == 'E' && code != ByteView::npos) {
      text += "(" + std::string(bytes.substr(code + 2, 5)) + ")";
    }
  }
  return text;
}

class ConversationTest : public ::testing::Test {
 protected:
  ConversationTest() {
    Answer(Ready('I', 0));
    Client();
  }
  static Bytes Ready(char status, uint64_t read) {
    pooling::Progress progress;
    progress.messages_read = read;
    progress.block = status == 'I' ? 0 : 1;
    return NoteOf(progress) + Message('Z', Bytes(1, status));
  }
  static Bytes Intent(ByteView answer, uint64_t read, bool after_commit = false) {
    pooling::Progress progress;
    progress.intents = 1;
    progress.committed = true;
    progress.messages_read = progress.committed_upto = read;
    const Bytes whole = answer.empty() ? Bytes() : Bytes(answer) + NoteOf(progress);
    return NoteOf(pooling::Intent{{Incarnation(1), 1}, after_commit, whole});
  }
  // Returns what is forwarded.
  std::string Send(ByteView bytes, size_t credit = 1 << 20) {
    Bytes to_writer;
    conversation_.Receive(bytes);
    need_ = conversation_.Forward(credit, &to_writer, &to_client_);
    return Summary(to_writer);
  }
  void Answer(ByteView bytes, bool flush_ends = true) {
    ASSERT_TRUE(conversation_.FromWriter(bytes, flush_ends, &to_client_).ok());
  }
  std::string Client() { return Summary(std::exchange(to_client_, {})); }
  Loss Lose(Fate fate = Fate::kAborted) { return conversation_.Recover(fate, &to_client_); }
  void Begin() {
    Send(Message('Q'));
    Answer(Ready('T', 1));
    Client();
  }

  SharedValues shared_;
  Conversation conversation_{&shared_};
  Bytes to_client_;
  Need need_ = Need::kInput;
};

TEST_F(ConversationTest, ForwardsOneRequestAtATime) {
  EXPECT_EQ(Send(Messages("HdPBESQQ")), "PBES");
  EXPECT_EQ(need_, Need::kAnswer);
  Answer(Message('C') + Ready('I', 4));
  EXPECT_EQ(Client(), "CZ(I)");
  EXPECT_TRUE(conversation_.idle());
  EXPECT_EQ(Send(""), "Q");
}

TEST_F(ConversationTest, ASyncDuringACopyThatFailsDoesNotEndTheRequest) {
  Send(Messages("ES"));
  Answer(Message('G'));
  EXPECT_EQ(Send(Messages("dScSQ")), "dScS");
  Answer(Message('E') + Ready('I', 4));
  EXPECT_EQ(Send(""), "");
  Answer(Ready('I', 6));
  EXPECT_EQ(Send(""), "Q");
}

TEST_F(ConversationTest, HalfAFlushIsNeverSeen) {
  Send(Messages("PS"));
  Answer(NoteOf(pooling::StateItem{"pa", "x"}) + Message('1'), /*flush_ends=*/false);
  EXPECT_EQ(Lose(), Loss::kRolledBack);
  EXPECT_EQ(Client(), "E(40001)Z(I)");
  pooling::Open open;
  conversation_.Resume(&open);
  EXPECT_TRUE(open.state.empty());
}

TEST_F(ConversationTest, ALossInsideALongMessageEndsTheConversation) {
  Send(Message('Q'));
  Answer(ByteView(Message('D', Bytes(3 << 20, 'x'))).substr(0, 2 << 20), /*flush_ends=*/false);
  EXPECT_EQ(Lose(), Loss::kInterrupted);
  EXPECT_EQ(to_client_.size(), 2u << 20);
}

TEST_F(ConversationTest, ARequestInABlockGoesToTheLostBlock) {
  Begin();
  Send(Messages("BES"));
  EXPECT_EQ(Lose(), Loss::kRolledBack);
  EXPECT_EQ(Client(), "");
  EXPECT_EQ(Send("", 0), "");
  EXPECT_EQ(need_, Need::kCredit);
  pooling::Open open;
  conversation_.Resume(&open);
  EXPECT_TRUE(open.lost_block != 0 && !open.loss_reported);
  EXPECT_EQ(Send(""), "BES");
}

TEST_F(ConversationTest, AFailedRequestIsSkippedUpToItsSync) {
  Begin();
  Send(Messages("BEH"));
  Answer(Messages("2D"));
  Lose();
  EXPECT_EQ(Send(Messages("EQSQ")), "Q");
  EXPECT_EQ(Client(), "2DE(40001)Z(E)");
}

struct CommitCase {
  const char* request;
  const char* answer;  // of the Intent
  bool after_commit;
  Fate fate;
  const char* told;
};

class CommitTest : public ConversationTest, public ::testing::WithParamInterface<CommitCase> {};

TEST_P(CommitTest, IsNeverSentAgainAndReportedTruly) {
  const CommitCase& c = GetParam();
  Begin();
  Send(Messages(c.request));
  Answer(Intent(Messages(c.answer), 2, c.after_commit));
  EXPECT_TRUE(conversation_.TakeReceiptDue());
  ASSERT_TRUE(conversation_.commit_in_doubt());
  Lose(c.fate);
  EXPECT_EQ(Client(), c.told);
  EXPECT_EQ(Send(""), "");
}

INSTANTIATE_TEST_SUITE_P(
    Fates, CommitTest,
    ::testing::Values(CommitCase{"Q", "TDC", false, Fate::kCommitted, "TDCZ(I)"},
                      CommitCase{"Q", "C", false, Fate::kAborted, "E(40001)Z(I)"},
                      CommitCase{"Q", "C", false, Fate::kForgotten, "E(08007)Z(I)"},
                      CommitCase{"Q", "C", true, Fate::kAborted, "E(08007)Z(I)"},
                      CommitCase{"Q", "", false, Fate::kCommitted, "E(08007)Z(I)"},
                      CommitCase{"ES", "C", false, Fate::kCommitted, "CZ(I)"},
                      CommitCase{"EH", "C", false, Fate::kCommitted, "C"},
                      CommitCase{"EBES", "C", false, Fate::kCommitted, "CE(08007)Z(I)"}));

TEST_F(ConversationTest, ANoteFromBeforeAnIntentDoesNotSettleIt) {
  Send(Message('Q'));
  Answer(Intent("", 1));
  Answer(NoteOf(pooling::Progress()) + Message('N'));
  EXPECT_TRUE(conversation_.commit_in_doubt());
}

TEST(SavedStateTest, EqualValuesAreStoredOnce) {
  SharedValues shared;
  SavedState one(&shared), two(&shared);
  one.Set("a", "statement");
  two.Set("b", "statement");
  EXPECT_EQ(shared.size(), 1u);
  one.Set("a", "");
  EXPECT_EQ(two.Items().at(0).second, "statement");
  two.Set("b", "");
  EXPECT_EQ(shared.size(), 0u);
}

}  // namespace
}  // namespace borealis::proxy
