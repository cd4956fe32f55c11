// The client against a server on loopback that answers by a script, byte by byte as it likes:
// what a real API server does on a bad day.
#include "operator/kube/client.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <deque>
#include <fstream>

#include "common/env/clock.h"
#include "common/env/thread.h"

namespace borealis::kube {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

std::string Answer(const std::string& status_line, const std::string& body,
                   const std::string& headers = "") {
  return "HTTP/1.1 " + status_line + "\r\nConnection: close\r\nContent-Type: application/json\r\n" +
         headers + "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

std::string Refusal(int code, const std::string& reason, const std::string& headers = "") {
  const Json body = {
      {"kind", "Status"}, {"code", code}, {"reason", reason}, {"message", "because"}};
  return Answer(std::to_string(code) + " " + reason, body.dump(), headers);
}

std::string Chunk(const std::string& text) {
  char length[16];
  std::snprintf(length, sizeof length, "%zx\r\n", text.size());
  return length + text + "\r\n";
}

std::string Event(const std::string& type, const std::string& name) {
  return Json({{"type", type}, {"object", {{"metadata", {{"name", name}}}}}}).dump() + "\n";
}

constexpr char kChunked[] =
    "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n";

// What the server does with one request: it writes each piece, with a pause before it, and then
// closes, or holds the connection until the test's end.
struct Turn {
  std::vector<std::string> pieces;
  bool hold = false;
  milliseconds pause{0};
};

// One turn for each request, in order; each connection serves one request. The destructor ends all.
class ScriptedServer {
 public:
  explicit ScriptedServer(std::deque<Turn> turns, bool ipv6 = false)
      : host_(ipv6 ? "[::1]" : "127.0.0.1"), turns_(std::move(turns)) {
    listener_ = socket(ipv6 ? AF_INET6 : AF_INET, SOCK_STREAM, 0);
    union {
      sockaddr_in6 v6;
      sockaddr_in v4;
    } address{};
    if (ipv6) {
      address.v6.sin6_family = AF_INET6;
      address.v6.sin6_addr = in6addr_loopback;
    } else {
      address.v4.sin_family = AF_INET;
      address.v4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    }
    socklen_t size = sizeof address;
    EXPECT_EQ(bind(listener_, reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(listen(listener_, 16), 0);
    EXPECT_EQ(getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size), 0);
    port_ = ntohs(ipv6 ? address.v6.sin6_port : address.v4.sin_port);
    thread_ = env::Thread("server", [this] { Run(); });
  }
  ~ScriptedServer() {
    shutdown(listener_, SHUT_RDWR);
    thread_.Join();
    for (const int held : held_) close(held);
    close(listener_);
  }

  std::unique_ptr<Api> Connect(ClientOptions options = {}, Config config = {}) {
    config.server = "http://" + host_ + ":" + std::to_string(port_);
    config.token = "secret";
    auto client = MakeClient(std::move(config), std::move(options));
    EXPECT_TRUE(client.ok()) << client.status().ToString();
    return std::move(*client);
  }
  // Request lines and headers so far.
  std::vector<std::string> requests() {
    const std::lock_guard lock(mu_);
    return requests_;
  }

 private:
  void Run() {
    for (;;) {
      const int peer = accept(listener_, nullptr, nullptr);
      if (peer < 0) return;
      const std::string request = ReadRequest(peer);
      if (request.empty() || turns_.empty()) {  // a connection that the client did not use
        close(peer);
        continue;
      }
      const Turn turn = std::move(turns_.front());
      turns_.pop_front();
      {
        const std::lock_guard lock(mu_);
        requests_.push_back(request);
      }
      for (const std::string& piece : turn.pieces) {
        env::BlockThreadFor(turn.pause);
        (void)!send(peer, piece.data(), piece.size(), MSG_NOSIGNAL);
      }
      if (turn.hold) {
        held_.push_back(peer);
      } else {
        close(peer);
      }
    }
  }
  // The head; a body is read too, as closing with unread bytes would reset the connection.
  static std::string ReadRequest(int peer) {
    std::string text;
    char buffer[4096];
    for (;;) {
      const size_t head = text.find("\r\n\r\n");
      if (head != std::string::npos) {
        const size_t at = text.find("Content-Length: ");
        const size_t body =
            at == std::string::npos ? 0 : std::strtoul(text.c_str() + at + 16, nullptr, 10);
        if (text.size() >= head + 4 + body) return text;
      }
      const ssize_t got = recv(peer, buffer, sizeof buffer, 0);
      if (got <= 0) return "";
      text.append(buffer, static_cast<size_t>(got));
    }
  }

  const std::string host_;
  int listener_ = -1;
  int port_ = 0;
  std::deque<Turn> turns_;  // server's thread only
  std::vector<int> held_;   // likewise
  std::mutex mu_;
  std::vector<std::string> requests_;  // guarded by mu_
  env::Thread thread_;
};

const std::string kPod = R"({"metadata": {"name": "a"}})";

struct Watched {
  Status status;
  std::vector<std::string> names;
};

Watched WatchPods(Api& api, Stopper& stopper) {
  Watched out;
  out.status = api.Watch(
      Pods(), "ns", "", "7",
      [&out](const WatchEvent& event) { out.names.push_back(Name(event.object)); }, stopper);
  return out;
}

Watched WatchPods(std::deque<Turn> turns, ClientOptions options = {}) {
  ScriptedServer server(std::move(turns));
  Stopper stopper;
  return WatchPods(*server.Connect(std::move(options)), stopper);
}

double SecondsOf(const std::function<void()>& body) {
  const env::MonotonicTime start = env::SystemClock().Monotonic();
  body();
  return static_cast<double>((env::SystemClock().Monotonic() - start).count()) / 1e6;
}

TEST(ClientTest, SendsPathTokenAndABoundForWrites) {
  ScriptedServer server({{{Answer("200 OK", kPod)}}, {{Answer("201 Created", kPod)}}});
  const auto api = server.Connect();
  EXPECT_EQ(Name(*api->Get(Pods(), "ns", "a")), "a");
  EXPECT_TRUE(api->Create(Jobs(), {{"metadata", {{"name", "j"}, {"namespace", "ns"}}}}).ok());
  const auto requests = server.requests();
  ASSERT_EQ(requests.size(), 2u);
  EXPECT_TRUE(requests[0].starts_with("GET /api/v1/namespaces/ns/pods/a HTTP/1.1")) << requests[0];
  EXPECT_NE(requests[0].find("Authorization:Bearer secret\r\n"), std::string::npos) << requests[0];
  EXPECT_TRUE(requests[1].starts_with("POST /apis/batch/v1/namespaces/ns/jobs?timeout=34s"))
      << requests[1];
}

TEST(Base64Test, DecodesAllOrNothing) {
  EXPECT_EQ(*DecodeBase64(""), "");
  EXPECT_EQ(*DecodeBase64("Zg=="), "f");  // RFC 4648, section 10
  EXPECT_EQ(*DecodeBase64("Zm9v\r\nYmE=\n"), "fooba");
  EXPECT_EQ(*DecodeBase64(std::string(4000, 'A')), std::string(3000, '\0'));
  for (const char* bad : {"Zm9vY", "Zm9v-Zm9v", "Zm*v", "Zg==Zm9v", "====", "\xff"}) {
    EXPECT_EQ(DecodeBase64(bad).code(), Code::kInvalidArgument) << bad;
  }
}

TEST(ClientTest, CodesOfRefusals) {
  const std::pair<std::string, Code> cases[] = {
      {Refusal(404, "NotFound"), Code::kNotFound},
      {Refusal(409, "AlreadyExists"), Code::kAlreadyExists},
      {Refusal(409, "Conflict"), Code::kConflict},
      {Refusal(410, "Expired"), Code::kBelowHorizon},
      {Refusal(422, "Invalid"), Code::kInvalidArgument},
      {Refusal(401, "Unauthorized"), Code::kUnavailable},
      {Refusal(403, "Forbidden"), Code::kUnauthenticated},
      {Refusal(500, "InternalError"), Code::kUnavailable},
      {Answer("200 OK", "{\"metadata\": "), Code::kUnavailable},
      {"HTTP/1.1 200 OK\r\nContent-Length: 500\r\n\r\n{\"metadata\"", Code::kUnavailable},
      {"", Code::kUnavailable},
  };
  for (const auto& [answer, code] : cases) {
    ScriptedServer server({{{answer}}});
    const auto got = server.Connect()->Get(Pods(), "ns", "a");
    EXPECT_EQ(got.code(), code) << answer << " gave " << got.status().ToString();
    if (answer.find("because") != std::string::npos) {
      EXPECT_NE(got.status().message().find("because"), std::string::npos);
    }
  }
}

TEST(ClientTest, AThrottledCallWaitsAsLongAsItIsTold) {
  ScriptedServer server(
      {{{Refusal(429, "TooManyRequests", "Retry-After: 1\r\n")}}, {{Answer("200 OK", kPod)}}});
  const auto api = server.Connect();
  Result<Json> got = Unavailable("");
  const double took = SecondsOf([&] { got = api->Get(Pods(), "ns", "a"); });
  EXPECT_TRUE(got.ok()) << got.status().ToString();
  EXPECT_GE(took, 1.0);
  EXPECT_EQ(server.requests().size(), 2u);
}

TEST(ClientTest, AThrottledCallEndsWhenTheWaitDoesNotFitIntoItsTime) {
  ScriptedServer server(
      {{{Refusal(429, "TooManyRequests", "Retry-After: 60\r\n")}}, {{Answer("200 OK", kPod)}}});
  const auto api = server.Connect();
  const double took =
      SecondsOf([&] { EXPECT_EQ(api->Get(Pods(), "ns", "a").code(), Code::kResourceExhausted); });
  EXPECT_LT(took, 3.0);
  EXPECT_EQ(server.requests().size(), 1u);
}

TEST(ClientTest, ACallEndsInItsTimeAlsoWhenBytesTrickle) {
  Turn trickle{{"HTTP/1.1 200 OK\r\nContent-Length: 30\r\n\r\n"}, true, milliseconds(300)};
  for (int i = 0; i < 10; ++i) trickle.pieces.emplace_back("{");
  ScriptedServer server({trickle});
  ClientOptions options;
  options.call_timeout = seconds(1);
  const auto api = server.Connect(options);
  const double took =
      SecondsOf([&] { EXPECT_EQ(api->Get(Pods(), "ns", "a").code(), Code::kUnavailable); });
  EXPECT_GE(took, 0.9);
  EXPECT_LT(took, 2.5);
}

TEST(ClientTest, AListGoesOnWhereAPageEnds) {
  ScriptedServer server(
      {{{Answer("200 OK", R"({"metadata": {"continue": "next/1"}, "items": [)" + kPod + "]}")}},
       {{Answer("200 OK", R"({"metadata": {"resourceVersion": "9"}, "items": [)" + kPod + "]}")}}});
  const auto list = server.Connect()->List(Pods(), "ns", "a=b");
  ASSERT_TRUE(list.ok()) << list.status().ToString();
  EXPECT_EQ(list->items.size(), 2u);
  EXPECT_EQ(list->items[0]["kind"], "Pod");
  EXPECT_EQ(list->resource_version, "9");
  EXPECT_NE(server.requests()[1].find("continue=next%2F1"), std::string::npos);
}

TEST(ClientTest, AListThatExpiresBetweenPagesMustBeginAgain) {
  ScriptedServer server(
      {{{Answer("200 OK", R"({"metadata": {"continue": "x"}, "items": [)" + kPod + "]}")}},
       {{Refusal(410, "Expired")}}});
  EXPECT_EQ(server.Connect()->List(Pods(), "ns", "").code(), Code::kBelowHorizon);
}

TEST(ClientTest, AWatchDeliversWhatComesInPiecesAndEndsWithTheServer) {
  const std::string event = Event("ADDED", "a");
  const Watched watched = WatchPods(
      {{{kChunked, Chunk(event.substr(0, 10)), Chunk(event.substr(10) + Event("BOOKMARK", "b")),
         Chunk("\n"), Chunk(Event("DELETED", "c")), "0\r\n\r\n"},
        false,
        milliseconds(20)}});
  EXPECT_TRUE(watched.status.ok()) << watched.status.ToString();
  EXPECT_EQ(watched.names, (std::vector<std::string>{"a", "b", "c"}));
}

TEST(ClientTest, AWatchFromAVersionThatIsGone) {
  EXPECT_EQ(WatchPods({{{Refusal(410, "Expired")}}}).status.code(), Code::kBelowHorizon);
  const std::string error =
      R"({"type": "ERROR", "object": {"kind": "Status", "code": 410, "reason": "Expired"}})";
  const Watched later =
      WatchPods({{{kChunked, Chunk(Event("ADDED", "a")), Chunk(error + "\n")}, true}});
  EXPECT_EQ(later.status.code(), Code::kBelowHorizon) << later.status.ToString();
  EXPECT_EQ(later.names, std::vector<std::string>{"a"});
}

TEST(ClientTest, AThrottledWatchSaysSo) {
  const Watched watched = WatchPods({{{Refusal(429, "TooManyRequests", "Retry-After: 1\r\n")}}});
  EXPECT_EQ(watched.status.code(), Code::kResourceExhausted) << watched.status.ToString();
}

TEST(ClientTest, OfATornEventNothingIsUsed) {
  const std::string whole = Chunk(Event("ADDED", "a"));
  const std::string torn = Event("ADDED", "b").substr(0, 20);
  // Torn within a chunk, and between chunks. Whole events just before may be lost with the
  // connection: the next watch begins at the last version that was seen.
  for (const std::string& last : {Chunk(torn).substr(0, 15), Chunk(torn)}) {
    const Watched watched = WatchPods({{{kChunked, whole, last}}});
    EXPECT_EQ(watched.status.code(), Code::kUnavailable) << watched.status.ToString();
    EXPECT_TRUE(watched.names.empty() || watched.names == std::vector<std::string>{"a"});
  }
  // In a stream that ends as it should.
  const Watched watched = WatchPods({{{kChunked, whole, Chunk(torn), "0\r\n\r\n"}}});
  EXPECT_EQ(watched.status.code(), Code::kUnavailable) << watched.status.ToString();
  EXPECT_EQ(watched.names, std::vector<std::string>{"a"});
}

TEST(ClientTest, AnEventOfAnUnknownTypeIsNotSkipped) {
  const Watched watched = WatchPods({{{kChunked, Chunk(Event("RENAMED", "a"))}, true}});
  EXPECT_EQ(watched.status.code(), Code::kCorruption) << watched.status.ToString();
  EXPECT_TRUE(watched.names.empty());
}

TEST(ClientTest, ASilentWatchIsBroken) {
  ClientOptions options;
  options.silence_timeout = seconds(1);
  Watched watched;
  const double took = SecondsOf([&] {
    watched = WatchPods({{{kChunked, Chunk(Event("ADDED", "a"))}, true}}, options);
  });
  EXPECT_EQ(watched.status.code(), Code::kDeadlineExceeded) << watched.status.ToString();
  EXPECT_EQ(watched.names, std::vector<std::string>{"a"});
  EXPECT_GE(took, 0.9);
  EXPECT_LT(took, 5);
}

TEST(ClientTest, AWatchEndsWhenItIsStopped) {
  ScriptedServer server({{{kChunked, Chunk(Event("ADDED", "a"))}, true}});
  const auto api = server.Connect();
  Stopper stopper;
  env::Thread stop("stop", [&stopper] {
    env::BlockThreadFor(milliseconds(300));
    stopper.Stop();
  });
  Watched watched;
  const double took = SecondsOf([&] { watched = WatchPods(*api, stopper); });
  stop.Join();
  EXPECT_EQ(watched.status.code(), Code::kCancelled) << watched.status.ToString();
  EXPECT_LT(took, 5);
}

TEST(ClientTest, ReachesAServerAtAnIpv6Address) {
  if (std::ifstream("/proc/net/if_inet6").peek() == EOF) GTEST_SKIP() << "no IPv6 here";
  ScriptedServer server({{{Answer("200 OK", kPod)}}}, /*ipv6=*/true);
  const auto got = server.Connect()->Get(Pods(), "ns", "a");
  EXPECT_TRUE(got.ok()) << got.status().ToString();
}

TEST(ClientTest, ARefusedTokenIsReadAgainAtOnce) {
  Config config;
  config.token_file = ::testing::TempDir() + "borealis-token-" + std::to_string(getpid());
  std::ofstream(config.token_file) << "old\n";
  const Turn good{{Answer("200 OK", kPod)}};
  ScriptedServer server({good, {{Refusal(401, "Unauthorized")}}, good});
  const auto api = server.Connect({}, config);
  EXPECT_TRUE(api->Get(Pods(), "ns", "a").ok());
  std::ofstream(config.token_file) << "new\n";
  EXPECT_TRUE(api->Get(Pods(), "ns", "a").ok());
  EXPECT_NE(server.requests().back().find("Bearer new\r\n"), std::string::npos);
  unlink(config.token_file.c_str());
}

TEST(ClientTest, AWriteInFlightIsAbandonedOnRequest) {
  ScriptedServer server({{{}, true}});
  ClientOptions options;
  options.abandon = [&server](bool writes) { return writes && !server.requests().empty(); };
  const Status made = server.Connect(options)->DryRunCreate(Pods(), Json::parse(kPod));
  EXPECT_EQ(made.message(), "the call was abandoned");
  EXPECT_NE(server.requests()[0].find("&dryRun=All&fieldValidation=Strict"), std::string::npos);
}

TEST(ClientTest, NobodyListens) {
  Config config;
  config.server = "http://127.0.0.1:1";
  const auto api = MakeClient(config);
  ASSERT_TRUE(api.ok());
  EXPECT_EQ((*api)->Get(Pods(), "ns", "a").code(), Code::kUnavailable);
}

}  // namespace
}  // namespace borealis::kube
