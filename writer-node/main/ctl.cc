// borealis-ctl: the administrative calls of members and writers on the command line, answered as
// JSON.
//
//   borealis-ctl status  member|writer HOST:PORT
//   borealis-ctl drain   HOST:PORT MILLISECONDS
//   borealis-ctl pause   member|writer HOST:PORT MILLISECONDS
//   borealis-ctl crash   member|writer HOST:PORT
//   borealis-ctl fault   HOST:PORT TYPE ...       (ctl_fault.h)
//   borealis-ctl transfer HOST:PORT [MEMBER]
//   borealis-ctl scrub   HOST:PORT    (a member reads and checks all its data; status says how far)
//   borealis-ctl raise-level HOST:PORT            (asked of the leader; ends an upgrade for good)
//   borealis-ctl members HOST:PORT CHANGE...      (asked of the leader; all in one change)
//     add=ID=HOST:PORT[@ZONE]  a new member, started with --join, as learner
//     promote=ID               a learner that has caught up becomes a voter
//     remove=ID                a member leaves the group
//   borealis-ctl configure HOST:PORT [NAME=VALUE]...   (replaces the parameters of one program)
//   borealis-ctl certs ...                        (ctl_certs.h)
//
// With --tls-dir=DIR (or --tls-cert, --tls-key, --tls-ca) it calls by TLS, as the certificate's
// role. Exit codes: 0 answered, 1 no answer or refused, 2 wrong arguments.
#include <google/protobuf/util/json_util.h>

#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "common/rpc/admin_client.h"
#include "common/tls/flags.h"
#include "proto/admin.pb.h"
#include "writer-node/main/ctl_certs.h"
#include "writer-node/main/ctl_fault.h"

namespace borealis {
namespace {

constexpr env::Duration kTimeout = std::chrono::seconds(5);

std::shared_ptr<tls::Credentials> credentials;  // set once by main()

int Usage() {
  std::fprintf(
      stderr,
      "usage: borealis-ctl status member|writer HOST:PORT\n"
      "       borealis-ctl drain HOST:PORT MILLISECONDS\n"
      "       borealis-ctl pause member|writer HOST:PORT MILLISECONDS\n"
      "       borealis-ctl crash member|writer HOST:PORT\n"
      "       borealis-ctl fault HOST:PORT cut-link|slow-link|slow-disk|fail-disk|full-disk|"
      "power-loss [duration-ms=N] [delay-ms=N] [peer=IP[:PORT]]...\n"
      "       borealis-ctl transfer HOST:PORT [MEMBER]\n"
      "       borealis-ctl scrub HOST:PORT\n"
      "       borealis-ctl raise-level HOST:PORT\n"
      "       borealis-ctl members HOST:PORT [add=ID=HOST:PORT[@ZONE]] [promote=ID] "
      "[remove=ID]...\n"
      "       borealis-ctl configure HOST:PORT [NAME=VALUE]...\n"
      "       each of these with --tls-dir=DIR for TLS\n"
      "%s",
      ctl::kCertsUsage);
  return 2;
}

template <typename Request, typename Response>
int Call(const std::string& target, const std::string& method, const Request& request) {
  rpc::AdminClient client(credentials);
  Result<Response> response =
      client.Call<Request, Response>(target, "/borealis.v1." + method, request, kTimeout);
  if (!response.ok()) {
    std::fprintf(stderr, "borealis-ctl: %s\n", response.status().ToString().c_str());
    return 1;
  }
  std::string json;
  google::protobuf::util::JsonPrintOptions options;
  options.always_print_primitive_fields = true;
  options.add_whitespace = true;
  if (!google::protobuf::util::MessageToJsonString(*response, &json, options).ok()) return 1;
  std::printf("%s", json.c_str());
  return 0;
}

// The process dies without an answer, so the end of the connection is the success: it was there for
// the status before.
template <typename StatusRequest, typename StatusResponse>
int Crash(const std::string& target, const std::string& service) {
  const std::string prefix = "/borealis.v1." + service + "/";
  rpc::AdminClient client(credentials);
  Status status =
      client.Call<StatusRequest, StatusResponse>(target, prefix + "Status", {}, kTimeout).status();
  if (status.ok()) {
    status =
        client.Call<v1::CrashRequest, v1::CrashResponse>(target, prefix + "Crash", {}, kTimeout)
            .status();
    if (status.code() == Code::kUnavailable) return 0;
  }
  std::fprintf(stderr, "borealis-ctl: %s\n",
               status.ok() ? "answered, and still runs" : status.ToString().c_str());
  return 1;
}

// One "add=7=host:port@zone", "promote=7" or "remove=3". False when it is none.
bool AddChange(const std::string& text, v1::ChangeMembersRequest* request) {
  const size_t equals = text.find('=');
  if (equals == std::string::npos) return false;
  const std::string what = text.substr(0, equals);
  char* end = nullptr;
  const uint64_t id = std::strtoull(text.c_str() + equals + 1, &end, 10);
  if (id == 0) return false;
  if (what == "add") {
    if (*end != '=') return false;
    const std::string address = end + 1;
    const size_t at = address.find('@');
    v1::NewMember* member = request->add_add_learners();
    member->set_member_id(id);
    member->set_address(address.substr(0, at));
    if (at != std::string::npos) member->set_zone(address.substr(at + 1));
    return true;
  }
  if (*end != '\0' || (what != "promote" && what != "remove")) return false;
  what == "promote" ? request->add_promote(id) : request->add_remove(id);
  return true;
}

int Configure(const std::string& target, const std::vector<std::string>& assignments) {
  v1::ConfigureRequest request;
  request.mutable_set()->set_revision("borealis-ctl");
  for (const std::string& text : assignments) {
    const size_t equals = text.find('=');
    if (equals == std::string::npos) return Usage();
    v1::Parameter* parameter = request.mutable_set()->add_parameters();
    parameter->set_name(text.substr(0, equals));
    parameter->set_value(text.substr(equals + 1));
  }
  return Call<v1::ConfigureRequest, v1::ConfigureResponse>(target, "NodeAdmin/Configure", request);
}

int Run(const std::vector<std::string>& args) {
  const std::string command = args.empty() ? "" : args[0];
  if (command == "configure" && args.size() >= 2) {
    return Configure(args[1], {args.begin() + 2, args.end()});
  }
  if (command == "certs") {
    const int code = ctl::RunCerts({args.begin() + 1, args.end()});
    return code == -1 ? Usage() : code;
  }
  const bool member = args.size() > 1 && args[1] == "member";
  const bool writer = args.size() > 1 && args[1] == "writer";
  if (command == "status" && args.size() == 3 && member) {
    return Call<v1::StorageStatusRequest, v1::StorageStatusResponse>(args[2], "StorageAdmin/Status",
                                                                     {});
  }
  if (command == "status" && args.size() == 3 && writer) {
    return Call<v1::WriterStatusRequest, v1::WriterStatusResponse>(args[2], "WriterAdmin/Status",
                                                                   {});
  }
  if (command == "drain" && args.size() == 3) {
    v1::DrainRequest request;
    request.set_drain_ms(static_cast<uint32_t>(std::strtoul(args[2].c_str(), nullptr, 10)));
    return Call<v1::DrainRequest, v1::DrainResponse>(args[1], "WriterAdmin/Drain", request);
  }
  if (command == "pause" && args.size() == 4 && (member || writer)) {
    v1::PauseRequest request;
    request.set_duration_ms(static_cast<uint32_t>(std::strtoul(args[3].c_str(), nullptr, 10)));
    return Call<v1::PauseRequest, v1::PauseResponse>(
        args[2], member ? "StorageAdmin/Pause" : "WriterAdmin/Pause", request);
  }
  if (command == "crash" && args.size() == 3 && member) {
    return Crash<v1::StorageStatusRequest, v1::StorageStatusResponse>(args[2], "StorageAdmin");
  }
  if (command == "crash" && args.size() == 3 && writer) {
    return Crash<v1::WriterStatusRequest, v1::WriterStatusResponse>(args[2], "WriterAdmin");
  }
  if (command == "fault" && args.size() >= 3) {
    const auto request = ctl::ParseFault({args.begin() + 2, args.end()});
    if (!request) return Usage();
    return Call<v1::InjectRequest, v1::InjectResponse>(args[1], "Faults/Inject", *request);
  }
  if (command == "transfer" && (args.size() == 2 || args.size() == 3)) {
    v1::TransferLeadershipRequest request;
    if (args.size() == 3) request.set_target_member_id(std::strtoull(args[2].c_str(), nullptr, 10));
    return Call<v1::TransferLeadershipRequest, v1::TransferLeadershipResponse>(
        args[1], "StorageAdmin/TransferLeadership", request);
  }
  if (command == "scrub" && args.size() == 2) {
    return Call<v1::ScrubRequest, v1::ScrubResponse>(args[1], "StorageAdmin/Scrub", {});
  }
  if (command == "raise-level" && args.size() == 2) {
    return Call<v1::RaiseLevelRequest, v1::RaiseLevelResponse>(args[1], "StorageAdmin/RaiseLevel",
                                                               {});
  }
  if (command == "members" && args.size() >= 3) {
    v1::ChangeMembersRequest request;
    for (size_t i = 2; i < args.size(); ++i) {
      if (!AddChange(args[i], &request)) return Usage();
    }
    return Call<v1::ChangeMembersRequest, v1::ChangeMembersResponse>(
        args[1], "StorageAdmin/ChangeMembers", request);
  }
  return Usage();
}

// Takes the flags of TLS out of the arguments of a call. False after a message.
bool UseTls(std::vector<std::string>* args) {
  if (!args->empty() && args->front() == "certs") return true;
  std::vector<std::string> flags, words;
  for (const std::string& arg : *args) (arg.starts_with("--tls-") ? flags : words).push_back(arg);
  config::Registry registry("borealis-ctl", "");
  const tls::Flags tls_flags = tls::RegisterFlags(registry);
  const Status parsed = registry.ParseFlags(flags, env::PosixFileSystem());
  auto loaded = parsed.ok() ? tls::LoadFromFlags(tls_flags, tls::Purpose::kCluster) : parsed;
  if (!loaded.ok()) {
    std::fprintf(stderr, "borealis-ctl: %s\n", loaded.status().message().c_str());
    return false;
  }
  credentials = *loaded;
  *args = std::move(words);
  return true;
}

}  // namespace
}  // namespace borealis

int main(int argc, char** argv) {
  std::vector<std::string> args(argv + 1, argv + argc);
  return borealis::UseTls(&args) ? borealis::Run(args) : 2;
}
