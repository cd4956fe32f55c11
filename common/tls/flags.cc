#include "common/tls/flags.h"

namespace borealis::tls {
namespace {

config::Spec Named(std::string name, std::string description) {
  config::Spec spec;
  spec.name = std::move(name);
  spec.description = std::move(description);
  return spec;
}

std::string FlagOf(const config::Param<std::string>& flag) {
  return "--" + flag.parameter().name;
}

}  // namespace

Flags RegisterFlags(config::Registry& registry) {
  return Flags{
      .directory = registry.String(
          Named("tls-dir", "Folder with tls.crt, tls.key and ca.crt; empty: no TLS."), ""),
      .certificate = registry.String(
          Named("tls-cert", "Own certificate, in place of --tls-dir's tls.crt."), ""),
      .key = registry.String(Named("tls-key", "Its key, in place of --tls-dir's tls.key."), ""),
      .ca =
          registry.String(Named("tls-ca", "The cluster's CA, in place of --tls-dir's ca.crt."), ""),
      .reload = registry.Time(
          Named("tls-reload-interval", "How often changed certificate files are looked for."),
          std::chrono::seconds(10), std::chrono::milliseconds(10), std::chrono::hours(1)),
  };
}

Flags RegisterClientFlags(config::Registry& registry, const Flags& cluster) {
  return Flags{
      .directory = registry.String(
          Named("client-tls-dir",
                "Folder with tls.crt and tls.key shown to SQL clients; empty: no TLS for them."),
          ""),
      .certificate =
          registry.String(Named("client-tls-cert", "In place of --client-tls-dir's tls.crt."), ""),
      .key =
          registry.String(Named("client-tls-key", "In place of --client-tls-dir's tls.key."), ""),
      .ca = registry.String(
          Named("client-tls-ca",
                "File with the CAs of SQL clients' certificates; empty: none is asked for."),
          ""),
      .reload = cluster.reload,
  };
}

config::Param<std::string> RegisterModeFlag(config::Registry& registry) {
  return registry.Enum(Named("tls-mode",
                             "Step of switching TLS on in a running cluster: accept and dial also "
                             "accept plain connections, and accept dials without TLS."),
                       "require", {"accept", "dial", "require"});
}

Mode ModeOf(const config::Param<std::string>& flag) {
  if (*flag == "accept") return Mode::kAccept;
  return *flag == "dial" ? Mode::kDial : Mode::kRequire;
}

Result<std::shared_ptr<Credentials>> LoadFromFlags(const Flags& flags, Purpose purpose) {
  const bool with_ca = purpose == Purpose::kCluster;
  std::vector<config::Param<std::string>> explicit_flags = {flags.certificate, flags.key};
  if (with_ca) explicit_flags.push_back(flags.ca);
  size_t given = 0;
  std::string names;
  for (const auto& flag : explicit_flags) {
    given += flag.get().empty() ? 0 : 1;
    names += (names.empty() ? "" : ", ") + FlagOf(flag);
  }
  const std::string directory_flag = FlagOf(flags.directory);
  if (!flags.directory.get().empty() && given > 0) {
    return InvalidArgument(directory_flag + " stands for " + names + ": give one or the other");
  }
  if (flags.directory.get().empty() && given == 0) {
    if (with_ca || flags.ca.get().empty()) return std::shared_ptr<Credentials>();
    return InvalidArgument(FlagOf(flags.ca) + " needs a certificate: " + directory_flag);
  }
  if (flags.directory.get().empty() && given < explicit_flags.size()) {
    return InvalidArgument(names + " belong together, or give " + directory_flag);
  }
  Files files = given > 0 ? Files{*flags.certificate, *flags.key, with_ca ? *flags.ca : ""}
                          : FilesIn(*flags.directory);
  if (!with_ca) files.ca = *flags.ca;
  return Credentials::Load(std::move(files), purpose, env::PosixFileSystem(), env::SystemClock());
}

}  // namespace borealis::tls
