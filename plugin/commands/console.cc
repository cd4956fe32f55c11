// The command `console`.
#include "console/server/console.h"

#include "plugin/cli/terminal.h"
#include "plugin/commands/commands.h"

namespace borealis::plugin {
namespace {

Status RunConsole(Invocation& invocation) {
  ASSIGN_OR_RETURN(const int64_t port, invocation.Number("port", 0, 65535));
  ASSIGN_OR_RETURN(const KubeClient* client, invocation.Client());
  const console::Options options{.access = client->access(), .port = static_cast<uint16_t>(port)};
  return console::Serve(options, [](const std::string& url) {
    Note("Open this link in a browser. Whoever has it acts with your credentials; Ctrl+C ends it.");
    Print(url + "\n");
  });
}

}  // namespace

Command ConsoleCommand() {
  return {"console",
          "",
          "Serve the web console on this machine",
          {"console", "console --port 8080 -n shop"},
          {{"port", "PORT", "The port on 127.0.0.1; 0 picks a free one", "0"}},
          RunConsole};
}

}  // namespace borealis::plugin
