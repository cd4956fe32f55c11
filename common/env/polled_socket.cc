#include "common/env/polled_socket.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <vector>

namespace borealis::env {
namespace {

Result<size_t> TransferredBytes(ssize_t result) {
  if (result >= 0) return static_cast<size_t>(result);
  if (errno == EAGAIN || errno == EINTR) return size_t{0};
  return Unavailable(std::strerror(errno));
}

void EnableSocketOption(int descriptor, int level, int option) {
  const int on = 1;
  (void)::setsockopt(descriptor, level, option, &on, sizeof on);
}

}  // namespace

void WaitForDescriptors(std::initializer_list<Interest> interests, Duration timeout) {
  std::vector<pollfd> polled;
  for (const Interest& interest : interests) {
    // poll(2) reports a hang-up even without events, which would make the caller spin.
    if (!interest.read && !interest.write) continue;
    const int events = (interest.read ? POLLIN : 0) | (interest.write ? POLLOUT : 0);
    polled.push_back({interest.descriptor, static_cast<short>(events), 0});
  }
  const int64_t milliseconds = std::clamp<int64_t>((timeout.count() + 999) / 1000, 0, INT_MAX);
  (void)::poll(polled.data(), polled.size(), static_cast<int>(milliseconds));
}

PolledSocket::~PolledSocket() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

Result<size_t> PolledSocket::Read(std::string* out) {
  char buffer[32 << 10];
  const ssize_t result = ::recv(descriptor_, buffer, sizeof buffer, MSG_DONTWAIT);
  if (result == 0) return Unavailable("the peer closed the connection");
  ASSIGN_OR_RETURN(const size_t got, TransferredBytes(result));
  out->append(buffer, got);
  return got;
}

Result<size_t> PolledSocket::Write(std::string_view data) {
  return TransferredBytes(
      ::send(descriptor_, data.data(), data.size(), MSG_DONTWAIT | MSG_NOSIGNAL));
}

Result<std::unique_ptr<PolledListener>> PolledListener::Listen(const std::string& host,
                                                               uint16_t port) {
  const std::string failure = "cannot listen on " + host + ":" + std::to_string(port) + ": ";
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found);
  if (error != 0) return InvalidArgument(failure + ::gai_strerror(error));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> address(found, ::freeaddrinfo);

  const int descriptor = ::socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return IoError(failure + std::strerror(errno));
  std::unique_ptr<PolledListener> listener(new PolledListener(descriptor));
  EnableSocketOption(descriptor, SOL_SOCKET, SO_REUSEADDR);
  sockaddr_in6 bound{};  // Both families keep the port at the same offset.
  socklen_t size = sizeof bound;
  if (::bind(descriptor, address->ai_addr, address->ai_addrlen) != 0 ||
      ::listen(descriptor, SOMAXCONN) != 0 ||
      ::getsockname(descriptor, reinterpret_cast<sockaddr*>(&bound), &size) != 0) {
    const int cause = errno;
    return Status(cause == EADDRINUSE ? Code::kAlreadyExists : Code::kIoError,
                  failure + std::strerror(cause));
  }
  listener->port_ = ntohs(bound.sin6_port);
  return listener;
}

Result<std::unique_ptr<PolledSocket>> PolledListener::Accept() {
  int descriptor = -1;
  while ((descriptor = ::accept4(socket_.descriptor(), nullptr, nullptr, SOCK_CLOEXEC)) < 0) {
    if (errno != EINTR && errno != ECONNABORTED) {
      return IoError(std::string("cannot accept a connection: ") + std::strerror(errno));
    }
  }
  EnableSocketOption(descriptor, IPPROTO_TCP, TCP_NODELAY);
  return std::make_unique<PolledSocket>(descriptor);
}

void PolledListener::Shutdown() {
  (void)::shutdown(socket_.descriptor(), SHUT_RDWR);
}

}  // namespace borealis::env
