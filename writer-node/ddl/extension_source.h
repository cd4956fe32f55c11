// Finds the control data and scripts of an extension, be it built in or installed through pg_tle.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/sql/error.h"
#include "writer-node/catalog/builtin_extensions.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::ddl {

struct ExtensionSource {
  const catalog::BuiltinExtension* builtin = nullptr;
  std::string default_version;
  std::string comment;
  std::string schema;  // empty: the statement chooses
  std::vector<std::string> required;
  // The scripts by the version that they start from and the one that they lead to. One that
  // installs the extension starts from "".
  std::map<std::pair<std::string, std::string>, std::string> scripts;

  // Returns the versions on the shortest way from one to another, without `from`; none if there is
  // no way.
  std::vector<std::string> Path(const std::string& from, const std::string& to) const;
};

// Fails with 0A000 if the extension is not available.
sql::SqlResult<ExtensionSource> FindExtensionSource(const catalog::CatalogSnapshot& catalog,
                                                    const std::string& name);

}  // namespace borealis::ddl
