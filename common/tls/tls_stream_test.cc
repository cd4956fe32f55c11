// Streams over real sockets: what they carry, and each way in which a certificate can be wrong.
#include "common/tls/tls_stream.h"

#include <gtest/gtest.h>

#include <atomic>
#include <set>

#include "common/env/fiber.h"
#include "common/env/random.h"
#include "common/pki/openssl.h"
#include "common/tls/test_files.h"
#include "common/tls/tls_network.h"

namespace borealis::tls {
namespace {

using env::Duration;
using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;

class TlsStreamTest : public ::testing::Test {
 protected:
  TlsStreamTest() { loop_.Start(); }
  ~TlsStreamTest() override { loop_.Stop(); }

  void RunFiber(env::Task body) {
    std::atomic<bool> done = false;
    loop_.Post([&] {
      env::Spawn(loop_, "test", [&, body = std::move(body)]() mutable {
        body();
        body = nullptr;
        done = true;
      });
    });
    for (int i = 0; i < 30000 && !done; ++i) env::BlockThreadFor(Duration(1000));
    ASSERT_TRUE(done);
  }

  std::shared_ptr<Credentials> Make(const std::string& role, const std::string& id) {
    auto loaded = TestFiles::Load(files_.WriteFor(role, id));
    EXPECT_TRUE(loaded.ok()) << loaded.status().ToString();
    return *loaded;
  }
  // As if the files had passed the checks: for certificates that Load refuses.
  std::shared_ptr<Credentials> Unchecked(const std::string& name, const pki::KeyPair& pair,
                                         const pki::KeyPair& authority) {
    const auto good = files_.Issue(pki::Identity{kTestCluster, "writer", "w"});
    auto loaded = TestFiles::Load(files_.Write(name, good, files_.authority()));
    EXPECT_TRUE(loaded.ok());
    const auto material = std::const_pointer_cast<Material>((*loaded)->current());
    for (SSL_CTX* context : {material->server.get(), material->client.get()}) {
      const pki::BioPtr certificate_in(BIO_new_mem_buf(pair.certificate_pem.data(), -1));
      const pki::BioPtr key_in(BIO_new_mem_buf(pair.key_pem.data(), -1));
      const pki::BioPtr ca_in(BIO_new_mem_buf(authority.certificate_pem.data(), -1));
      const pki::X509Ptr certificate(
          PEM_read_bio_X509(certificate_in.get(), nullptr, nullptr, nullptr));
      const pki::KeyPtr key(PEM_read_bio_PrivateKey(key_in.get(), nullptr, nullptr, nullptr));
      const pki::X509Ptr ca(PEM_read_bio_X509(ca_in.get(), nullptr, nullptr, nullptr));
      SSL_CTX_clear_chain_certs(context);
      EXPECT_EQ(SSL_CTX_use_cert_and_key(context, certificate.get(), key.get(), nullptr, 1), 1);
      X509_STORE* store = X509_STORE_new();
      EXPECT_EQ(X509_STORE_add_cert(store, ca.get()), 1);
      SSL_CTX_set_cert_store(context, store);
    }
    return *loaded;
  }

  void Listen(std::shared_ptr<Credentials> credentials, NetworkOptions options = {}) {
    options.stream.stats = &stats_;
    options.on_refused = [this](const std::string&, const Status& why) {
      refused_ = why;
      refusals_.insert(why.code());
      changed_.Notify();
    };
    server_network_ = MakeTlsNetwork(*network_, std::move(credentials), options);
    auto listener = server_network_->Listen("127.0.0.1:0", [this](std::unique_ptr<env::Stream> s) {
      server_ = std::move(s);
      changed_.Notify();
    });
    ASSERT_TRUE(listener.ok()) << listener.status().ToString();
    listener_ = std::move(*listener);
  }
  Result<std::unique_ptr<env::Stream>> Dial(std::shared_ptr<Credentials> credentials,
                                            Duration timeout = seconds(5)) {
    client_network_ = MakeTlsNetwork(*network_, std::move(credentials));
    return env::FiberConnect(*client_network_, listener_->address(), timeout);
  }
  bool Wait(const std::function<bool()>& condition) {
    for (int i = 0; i < 5000 && !condition(); ++i) (void)changed_.WaitFor(Duration(1000));
    return condition();
  }
  void Connect() {
    Listen(Make("member", "1"));
    auto client = Dial(Make("writer", "w"));
    ASSERT_TRUE(client.ok()) << client.status().ToString();
    client_ = std::move(*client);
    ASSERT_TRUE(Wait([&] { return server_ != nullptr; }));
  }
  void CloseAll() {
    client_.reset();
    server_.reset();
    listener_.reset();
    server_network_.reset();
    client_network_.reset();
  }

  // What the client hears, at its dial or at its first read: TLS 1.3 lets it finish before the
  // server has judged it.
  Status ClientSideOf(Result<std::unique_ptr<env::Stream>> client) {
    if (!client.ok()) return client.status();
    Status why;
    (*client)->SetOnClose([&](Status status) { why = std::move(status); });
    char buffer[16];
    const auto n = env::FiberReadFor(**client, buffer, sizeof(buffer), seconds(5));
    env::FiberYield();
    env::FiberYield();
    if (n.ok()) return Unavailable("end of stream after " + std::to_string(*n) + " bytes");
    return n.status();
  }
  void ExpectRefusal(std::shared_ptr<Credentials> server, std::shared_ptr<Credentials> client,
                     const std::string& at_server, const std::string& at_client) {
    refused_ = Status::Ok();
    Listen(std::move(server));
    const Status heard = ClientSideOf(Dial(std::move(client)));
    EXPECT_TRUE(Wait([&] { return !refused_.ok(); }));
    EXPECT_EQ(server_, nullptr);
    EXPECT_NE(refused_.message().find(at_server), std::string::npos) << refused_.ToString();
    EXPECT_NE(heard.message().find(at_client), std::string::npos) << heard.ToString();
    EXPECT_NE(refused_.message().find("127.0.0.1:"), std::string::npos) << "names no peer";
    CloseAll();
  }

  TestFiles files_;
  env::AsioLoop loop_{"tls"};
  std::unique_ptr<env::Network> network_ = env::MakeAsioNetwork(loop_);
  std::unique_ptr<env::Network> server_network_, client_network_;
  std::unique_ptr<env::Listener> listener_;
  std::unique_ptr<env::Stream> server_, client_;
  Status refused_;           // the last one
  std::set<Code> refusals_;  // all
  Stats stats_;
  env::FiberEvent changed_{loop_};
};

TEST_F(TlsStreamTest, BothSidesKnowEachOtherByTls13) {
  RunFiber([&] {
    Connect();
    const Session* at_server = SessionOf(*server_);
    const Session* at_client = SessionOf(*client_);
    ASSERT_TRUE(at_server != nullptr && at_client != nullptr);
    EXPECT_EQ(at_server->peer, (pki::Identity{kTestCluster, "writer", "w"}));
    EXPECT_EQ(at_server->own, (pki::Identity{kTestCluster, "member", "1"}));
    EXPECT_EQ(at_client->peer, at_server->own);
    EXPECT_EQ(at_client->version, "TLSv1.3");
    EXPECT_EQ(client_->peer_address(), listener_->address());
    EXPECT_EQ(stats_.handshakes, 1u);
    EXPECT_EQ(stats_.handshaking, 0u);
    CloseAll();
  });
}

TEST_F(TlsStreamTest, CarriesEverySizeInOrderBothWays) {
  RunFiber([&] {
    Connect();
    env::SeededRandom random(5);
    std::vector<Bytes> parts;
    Bytes all;
    for (size_t size : {0, 1, 2, 100, 16383, 16384, 16385, 7, 65536, 1'000'000, 3, 5'000'000}) {
      parts.push_back(random.FillBytes(size));
      all += parts.back();
    }
    for (int i = 0; i < 1000; ++i) {
      parts.push_back(random.FillBytes(random.Uniform(200)));
      all += parts.back();
    }
    for (auto* pair : {&client_, &server_}) {
      env::Stream& from = **pair;
      env::Stream& to = pair == &client_ ? *server_ : *client_;
      from.WriteMany(parts);
      EXPECT_GT(from.pending_write_bytes(), 0u);
      Bytes got;
      std::vector<char> buffer(100'000);
      while (got.size() < all.size()) {
        const size_t want = 1 + random.Uniform(buffer.size());
        const auto n = env::FiberReadFor(to, buffer.data(), want, seconds(5));
        ASSERT_TRUE(n.ok()) << n.status().ToString();
        ASSERT_GT(*n, 0u);
        got.append(buffer.data(), *n);
      }
      EXPECT_TRUE(got == all);
      EXPECT_TRUE(env::FiberFlush(from).ok());
    }
    CloseAll();
  });
}

TEST_F(TlsStreamTest, ACancelledReadLosesNothing) {
  RunFiber([&] {
    Connect();
    char buffer[16];
    for (int i = 0; i < 200; ++i) {
      // Races the read's end with bytes that arrive.
      client_->Write(Bytes(1, static_cast<char>(i)));
      const auto early = env::FiberReadFor(*server_, buffer, sizeof(buffer), Duration(i % 50));
      if (early.ok()) {
        ASSERT_EQ(*early, 1u);
      } else {
        ASSERT_EQ(early.code(), Code::kDeadlineExceeded);
        ASSERT_EQ(*env::FiberReadFor(*server_, buffer, sizeof(buffer), seconds(5)), 1u);
      }
      ASSERT_EQ(buffer[0], static_cast<char>(i));
    }
    CloseAll();
  });
}

TEST_F(TlsStreamTest, LastWordsArriveAndThenTheEnd) {
  RunFiber([&] {
    Connect();
    client_->Write("bye");
    client_->CloseAfterFlush(seconds(1));
    client_.reset();
    char buffer[16];
    EXPECT_EQ(*env::FiberRead(*server_, buffer, sizeof(buffer)), 3u);
    EXPECT_EQ(*env::FiberRead(*server_, buffer, sizeof(buffer)), 0u);
    EXPECT_EQ(*env::FiberRead(*server_, buffer, sizeof(buffer)), 0u);
    server_->Close();
    EXPECT_TRUE(server_->closed());
    EXPECT_EQ(env::FiberRead(*server_, buffer, sizeof(buffer)).code(), Code::kCancelled);
    CloseAll();
  });
}

TEST_F(TlsStreamTest, EachWrongCertificateOfAClientIsRefusedInWordsOnBothSides) {
  RunFiber([&] {
    const pki::Identity writer{kTestCluster, "writer", "w"};
    const env::WallTime now = TestFiles::Now();
    const pki::KeyPair& ca = files_.authority();
    const pki::KeyPair other_ca = *pki::MakeAuthority(kTestCluster, pki::ValidFor(now, 90));
    const auto of_other = pki::IssueCertificate(other_ca, {writer, {}, {}, pki::ValidFor(now, 90)});
    ExpectRefusal(Make("member", "1"),
                  Unchecked("x1", files_.Issue(writer, {now - hours(9), now - hours(1)}), ca),
                  "the certificate of writer w expired at", "by its clock it has expired");
    ExpectRefusal(Make("member", "1"),
                  Unchecked("x2", files_.Issue(writer, {now + hours(1), now + hours(9)}), ca),
                  "is valid only from", "the peer refused our certificate");
    ExpectRefusal(Make("member", "1"), Unchecked("x3", *of_other, ca),
                  "is not signed by this cluster's CA",
                  "it is not signed by the CA that the peer trusts");
    ExpectRefusal(Make("member", "1"), Unchecked("x4", files_.Issue(std::nullopt), ca),
                  "names no borealis:// identity", "the peer refused our certificate");
  });
}

TEST_F(TlsStreamTest, EachWrongCertificateOfAServerIsRefusedInWordsOnBothSides) {
  RunFiber([&] {
    const pki::Identity member{kTestCluster, "member", "1"};
    const env::WallTime now = TestFiles::Now();
    const pki::KeyPair& ca = files_.authority();
    const pki::KeyPair other_ca = *pki::MakeAuthority(kTestCluster, pki::ValidFor(now, 90));
    const auto of_other = pki::IssueCertificate(other_ca, {member, {}, {}, pki::ValidFor(now, 90)});
    ExpectRefusal(Unchecked("y1", files_.Issue(member, {now - hours(9), now - hours(1)}), ca),
                  Make("writer", "w"), "by its clock it has expired",
                  "the certificate of member 1 expired at");
    ExpectRefusal(Unchecked("y2", *of_other, ca), Make("writer", "w"),
                  "it is not signed by the CA that the peer trusts",
                  "is not signed by this cluster's CA");
    ExpectRefusal(Unchecked("y3", files_.Issue(std::nullopt), ca), Make("writer", "w"),
                  "the peer refused our certificate", "names no borealis:// identity");
  });
}

TEST_F(TlsStreamTest, AClientWithoutACertificateAndAnOldVersionAreRefused) {
  RunFiber([&] {
    auto bare = Make("writer", "w");
    SSL_CTX* context = bare->current()->client.get();
    SSL_CTX* empty = SSL_CTX_new(TLS_client_method());
    std::const_pointer_cast<Material>(bare->current())->client.reset(empty, SSL_CTX_free);
    ExpectRefusal(Make("member", "1"), bare, "the peer showed no certificate",
                  "it wants a certificate of this cluster");
    auto old = Make("writer", "w");
    context = old->current()->client.get();
    SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
    SSL_CTX_set_max_proto_version(context, TLS1_2_VERSION);
    ExpectRefusal(Make("member", "1"), old, "versions of TLS that are too old",
                  "the peer refused our version of TLS");
  });
}

TEST_F(TlsStreamTest, GarbageAndPlainPeersAreToldApart) {
  RunFiber([&] {
    Listen(Make("member", "1"));
    for (const Bytes& garbage : {Bytes("GET / HTTP/1.1\r\n\r\n"), Bytes(100'000, '\0'),
                                 Bytes("\x16\x03\x01\xff\xff garbage"),
                                 Bytes("\x16\x03\x01\x00\x05\x01\x00\x00\x01\x00", 10)}) {
      refused_ = Status::Ok();
      auto raw = env::FiberConnect(*network_, listener_->address(), seconds(5));
      ASSERT_TRUE(raw.ok());
      (*raw)->Write(garbage);
      EXPECT_TRUE(Wait([&] { return !refused_.ok(); }));
      EXPECT_EQ(refused_.code(), Code::kUnauthenticated) << refused_.ToString();
      const bool plain = garbage[0] != '\x16';
      EXPECT_EQ(refused_.message().find("does not speak TLS") != std::string::npos, plain)
          << refused_.ToString();
    }
    EXPECT_EQ(server_, nullptr);
    EXPECT_EQ(stats_.handshaking, 0u);
    CloseAll();
    // A client of TLS that meets a plain server.
    auto plain = network_->Listen("127.0.0.1:0", [this](std::unique_ptr<env::Stream> s) {
      server_ = std::move(s);
      server_->Write("hello, who is there?");
    });
    ASSERT_TRUE(plain.ok());
    listener_ = std::move(*plain);
    const auto refused = Dial(Make("writer", "w"));
    EXPECT_EQ(refused.code(), Code::kUnauthenticated);
    EXPECT_NE(refused.status().message().find("does not speak TLS"), std::string::npos);
    CloseAll();
  });
}

TEST_F(TlsStreamTest, HalfOpenHandshakesEndInTimeAndAreBounded) {
  RunFiber([&] {
    NetworkOptions options;
    options.stream.handshake_timeout = milliseconds(200);
    options.handshakes_max = 8;
    Listen(Make("member", "1"), options);
    std::vector<std::unique_ptr<env::Stream>> silent;
    for (int i = 0; i < 20; ++i) {
      auto raw = env::FiberConnect(*network_, listener_->address(), seconds(5));
      ASSERT_TRUE(raw.ok());
      silent.push_back(std::move(*raw));
    }
    EXPECT_TRUE(Wait([&] { return refusals_.contains(Code::kResourceExhausted); }));
    EXPECT_LE(stats_.handshaking, 8u);
    const auto began = loop_.clock().Monotonic();
    EXPECT_TRUE(Wait([&] { return stats_.handshaking == 0; }));
    EXPECT_LT(loop_.clock().Monotonic() - began, seconds(2));
    EXPECT_TRUE(Wait([&] { return refusals_.contains(Code::kDeadlineExceeded); }));
    // Each was closed by the server, and others get in again.
    char buffer[16];
    for (auto& stream : silent) {
      const auto n = env::FiberReadFor(*stream, buffer, sizeof(buffer), seconds(5));
      EXPECT_TRUE(!n.ok() || *n == 0);
    }
    EXPECT_TRUE(Dial(Make("writer", "w")).ok());
    CloseAll();
  });
}

TEST_F(TlsStreamTest, ReloadUnderTrafficLosesNoByteAndNewConnectionsUseTheNewFiles) {
  RunFiber([&] {
    auto member = Make("member", "1");
    auto writer = Make("writer", "w");
    Listen(member);
    auto client = Dial(writer);
    ASSERT_TRUE(client.ok());
    client_ = std::move(*client);
    ASSERT_TRUE(Wait([&] { return server_ != nullptr; }));
    auto old_server = std::move(server_);
    const pki::KeyPair other_ca =
        *pki::MakeAuthority(kTestCluster, pki::ValidFor(TestFiles::Now(), 90));
    char buffer[4096];
    for (int round = 0; round < 6; ++round) {
      client_->Write(Bytes(3000, 'x'));
      if (round == 1) {  // both renewed
        files_.WriteFor("member", "1");
        files_.WriteFor("writer", "w");
        EXPECT_TRUE(*member->Reload() && *writer->Reload());
      }
      if (round == 3) {  // broken: the old ones stay
        files_.Write("member-1", {"junk", "junk"}, files_.authority());
        EXPECT_FALSE(member->Reload().ok());
      }
      if (round == 5) {  // the server moves to another CA: the old connection goes on
        const auto moved =
            pki::IssueCertificate(other_ca, {pki::Identity{kTestCluster, "member", "1"},
                                             {},
                                             {},
                                             pki::ValidFor(TestFiles::Now(), 90)});
        files_.Write("member-1", *moved, other_ca);
        EXPECT_TRUE(*member->Reload());
      }
      size_t got = 0;
      while (got < 3000) {
        const auto n = env::FiberReadFor(*old_server, buffer, sizeof(buffer), seconds(5));
        ASSERT_TRUE(n.ok()) << n.status().ToString();
        got += *n;
      }
      auto fresh = Dial(writer);
      EXPECT_EQ(fresh.ok(), round != 5) << round << fresh.status().ToString();
    }
    EXPECT_EQ(member->current()->generation, 3u);
    old_server.reset();
    CloseAll();
  });
}

TEST_F(TlsStreamTest, DamageOnTheWayBreaksTheStream) {
  RunFiber([&] {
    // A relay that flips a bit of what the client sends once it is told to.
    Listen(Make("member", "1"));
    std::unique_ptr<env::Stream> in, out;
    bool damage = false;
    env::FiberGroup relays(loop_);
    auto relay = network_->Listen("127.0.0.1:0", [&](std::unique_ptr<env::Stream> s) {
      in = std::move(s);
      relays.Spawn("relay", [&] {
        auto to = env::FiberConnect(*network_, listener_->address(), seconds(5));
        if (!to.ok()) return;
        out = std::move(*to);
        relays.Spawn("back", [&] {
          char buffer[4096];
          for (;;) {
            const auto n = env::FiberRead(*out, buffer, sizeof(buffer));
            if (!n.ok() || *n == 0) return;
            in->Write(Bytes(buffer, *n));
          }
        });
        char buffer[4096];
        for (;;) {
          const auto n = env::FiberRead(*in, buffer, sizeof(buffer));
          if (!n.ok() || *n == 0) return;
          if (damage) buffer[*n - 1] ^= 1;
          out->Write(Bytes(buffer, *n));
        }
      });
    });
    ASSERT_TRUE(relay.ok());
    client_network_ = MakeTlsNetwork(*network_, Make("writer", "w"));
    auto client = env::FiberConnect(*client_network_, (*relay)->address(), seconds(5));
    ASSERT_TRUE(client.ok()) << client.status().ToString();
    ASSERT_TRUE(Wait([&] { return server_ != nullptr; }));
    Status why;
    server_->SetOnClose([&](Status status) { why = std::move(status), changed_.Notify(); });
    char buffer[64];
    (*client)->Write("good");
    EXPECT_EQ(*env::FiberReadFor(*server_, buffer, sizeof(buffer), seconds(5)), 4u);
    damage = true;
    (*client)->Write("evil");
    EXPECT_FALSE(env::FiberReadFor(*server_, buffer, sizeof(buffer), seconds(5)).ok());
    EXPECT_TRUE(Wait([&] { return !why.ok(); }));
    EXPECT_NE(why.message().find("TLS"), std::string::npos) << why.ToString();
    EXPECT_TRUE(server_->closed());
    client = Cancelled("");
    server_.reset();
    (*relay)->Close();
    relays.CancelAll();
    relays.Wait();
    CloseAll();
  });
}

}  // namespace
}  // namespace borealis::tls
