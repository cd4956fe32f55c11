#include "common/env/resolver.h"

#include <netdb.h>
#include <sys/socket.h>

#include <array>
#include <map>
#include <mutex>
#include <thread>
#include <utility>

#include "common/env/thread.h"

namespace borealis::env {

struct Resolver::Names {
  struct Name {
    size_t lookups = 0;
    MonotonicTime newest_lookup;
    std::vector<UniqueFunction<void(const Addresses&)>> requests;
  };

  void Finish(const std::string& host, const Addresses& addresses) {
    const auto name = pending.find(host);
    auto requests = std::exchange(name->second.requests, {});
    if (--name->second.lookups == 0) pending.erase(name);
    for (auto& done : requests) done(addresses);
  }

  std::map<std::string, Name> pending;
};

struct Resolver::Mailbox {
  std::mutex mu;
  Loop* loop = nullptr;  // Guarded by mu. Null once the resolver is gone.
};

Resolver::Addresses Resolver::SystemLookup(const std::string& host) {
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = getaddrinfo(host.c_str(), nullptr, &hints, &found);
  if (error != 0) return Unavailable(gai_strerror(error));
  std::vector<std::string> addresses;
  for (const addrinfo* entry = found; entry != nullptr; entry = entry->ai_next) {
    std::array<char, NI_MAXHOST> text = {};
    if (getnameinfo(entry->ai_addr, entry->ai_addrlen, text.data(), text.size(), nullptr, 0,
                    NI_NUMERICHOST) == 0) {
      addresses.emplace_back(text.data());
    }
  }
  freeaddrinfo(found);
  return addresses;
}

Resolver::Resolver(Loop& loop, Lookup lookup)
    : loop_(loop),
      lookup_(std::move(lookup)),
      names_(std::make_shared<Names>()),
      mailbox_(std::make_shared<Mailbox>()) {
  mailbox_->loop = &loop;
}

Resolver::~Resolver() {
  const std::lock_guard lock(mailbox_->mu);
  mailbox_->loop = nullptr;
}

void Resolver::Resolve(const std::string& host, UniqueFunction<void(const Addresses&)> done) {
  Names::Name& name = names_->pending[host];
  name.requests.push_back(std::move(done));
  const MonotonicTime now = loop_.clock().Monotonic();
  if (name.lookups >= kLookupsPerNameMax) return;
  if (name.lookups > 0 && now - name.newest_lookup < kLookupAgainAfter) return;
  ++name.lookups;
  name.newest_lookup = now;
  std::thread([host, lookup = lookup_, mailbox = mailbox_, names = std::weak_ptr(names_)] {
    SetThreadName("resolver");
    Addresses addresses = lookup(host);
    const std::lock_guard lock(mailbox->mu);
    if (mailbox->loop == nullptr) return;
    mailbox->loop->Post([host, names, addresses = std::move(addresses)] {
      if (const auto alive = names.lock()) alive->Finish(host, addresses);
    });
  }).detach();
}

}  // namespace borealis::env
