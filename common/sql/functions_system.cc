// Functions that report on the session, its transaction and its sequences. Those that read the
// catalog are under system/.
#include "common/sql/functions_internal.h"
#include "common/sql/text/encoding.h"

namespace borealis::sql {
namespace {

using namespace oid;

SqlStatus PutText(std::string_view v, Datum* out) {
  *out = Datum::String(v);
  return {};
}
SqlStatus PutOptional(const std::optional<std::string>& v, Datum* out) {
  *out = v ? Datum::String(*v) : Datum();
  return {};
}
uint32_t OidOf(const Datum& d) {
  return static_cast<uint32_t>(d.int_value());
}

void AddIdentity(RegistryBuilder* b) {
  for (const char* name : {"current_user", "user", "current_role"}) {
    b->Stable(
        name, {}, kName, SQL_BODY {
          SQL_SESSION_OR_RETURN(session);
          return PutText(session->CurrentUser(), out);
        });
  }
  b->Stable(
      "session_user", {}, kName, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        return PutText(session->SessionUser(), out);
      });
  for (const char* name : {"current_database", "current_catalog"}) {
    b->Stable(
        name, {}, kName, SQL_BODY {
          SQL_SESSION_OR_RETURN(session);
          return PutText(session->CurrentDatabase(), out);
        });
  }
  b->Stable(
      "current_schema", {}, kName, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        const auto path = session->SearchPath(false);
        if (path.empty()) return {};
        return PutText(path[0], out);
      });
  b->Stable(
      "current_schemas", {kBool}, kNameArray, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        std::vector<Datum> names;
        for (const std::string& s : session->SearchPath(a[0].bool_value()))
          names.push_back(Datum::String(s));
        *out = Datum::Array(kName, std::move(names));
        return {};
      });
  b->Stable(
      "version", {}, kText, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        return PutText(session->VersionText(), out);
      });
  b->Stable(
      "borealis_writer", {}, kText, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        return PutText(session->WriterName(), out);
      });
  b->Stable(
      "pg_backend_pid", {}, kInt4, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        *out = Datum::Int(session->BackendPid());
        return {};
      });
  b->Volatile(
      "pg_cancel_backend", {kInt4}, kBool, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        SQL_ASSIGN_OR_RETURN(
            bool done, session->SignalBackend(static_cast<int32_t>(a[0].int_value()), false, 0));
        *out = Datum::Bool(done);
        return {};
      });
  b->Volatile(
       "pg_terminate_backend", {kInt4, kInt8}, kBool,
       SQL_BODY {
         SQL_SESSION_OR_RETURN(session);
         const int64_t timeout_ms = n > 1 ? a[1].int_value() : 0;
         if (timeout_ms < 0) return SqlStatus("22003", "\"timeout\" must not be negative");
         SQL_ASSIGN_OR_RETURN(
             bool done,
             session->SignalBackend(static_cast<int32_t>(a[0].int_value()), true, timeout_ms));
         *out = Datum::Bool(done);
         return {};
       })
      .defaults = 1;
  b->Stable(
      "pg_is_in_recovery", {}, kBool, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        SQL_ASSIGN_OR_RETURN(const auto standby, session->GetSetting("in_hot_standby", true));
        *out = Datum::Bool(standby == "on");
        return {};
      });
  b->Stable(
       "current_setting", {kText, kBool}, kText,
       SQL_BODY {
         SQL_SESSION_OR_RETURN(session);
         SQL_ASSIGN_OR_RETURN(auto v,
                              session->GetSetting(a[0].string_value(), n > 1 && a[1].bool_value()));
         return PutOptional(v, out);
       })
      .defaults = 1;
  b->Volatile(
       "set_config", {kText, kText, kBool}, kText,
       SQL_BODY {
         SQL_SESSION_OR_RETURN(session);
         if (a[0].is_null()) return SqlStatus("22004", "SET requires parameter name");
         std::optional<std::string> value;
         if (!a[1].is_null()) value = a[1].string_value();
         SQL_ASSIGN_OR_RETURN(std::string v,
                              session->SetSetting(a[0].string_value(), value, a[2].is_true()));
         return PutText(v, out);
       })
      .strict = false;
}

void AddTransactions(RegistryBuilder* b) {
  for (const char* name : {"pg_current_xact_id", "txid_current"}) {
    b->Volatile(
        name, {}, name[0] == 'p' ? kXid8 : kInt8, SQL_BODY {
          SQL_SESSION_OR_RETURN(session);
          SQL_ASSIGN_OR_RETURN(auto id, session->CurrentXactId(true));
          if (id) *out = Datum::Int(*id);
          return {};
        });
  }
  for (const char* name : {"pg_current_xact_id_if_assigned", "txid_current_if_assigned"}) {
    b->Volatile(
        name, {}, name[0] == 'p' ? kXid8 : kInt8, SQL_BODY {
          SQL_SESSION_OR_RETURN(session);
          SQL_ASSIGN_OR_RETURN(auto id, session->CurrentXactId(false));
          if (id) *out = Datum::Int(*id);
          return {};
        });
  }
  for (const char* name : {"pg_xact_status", "txid_status"}) {
    b->Volatile(
        name, {name[0] == 'p' ? kXid8 : kInt8}, kText, SQL_BODY {
          SQL_SESSION_OR_RETURN(session);
          SQL_ASSIGN_OR_RETURN(auto status, session->XactStatus(a[0].int_value()));
          return PutOptional(status, out);
        });
  }
  b->Volatile(
      "nextval", {kRegclass}, kInt8, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        SQL_ASSIGN_OR_RETURN(int64_t v, session->NextVal(OidOf(a[0])));
        *out = Datum::Int(v);
        return {};
      });
  b->Volatile(
      "currval", {kRegclass}, kInt8, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        SQL_ASSIGN_OR_RETURN(int64_t v, session->CurrVal(OidOf(a[0])));
        *out = Datum::Int(v);
        return {};
      });
  b->Volatile(
      "lastval", {}, kInt8, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        SQL_ASSIGN_OR_RETURN(int64_t v, session->LastVal());
        *out = Datum::Int(v);
        return {};
      });
  b->Volatile(
       "setval", {kRegclass, kInt8, kBool}, kInt8,
       SQL_BODY {
         SQL_SESSION_OR_RETURN(session);
         SQL_RETURN_IF_ERROR(
             session->SetVal(OidOf(a[0]), a[1].int_value(), n < 3 || a[2].bool_value()));
         *out = a[1];
         return {};
       })
      .defaults = 1;
}

// Returns the host or the port of one end of the connection, given as "host:port".
SqlStatus PutAddress(CallInfo& call, std::string_view address, Datum* out) {
  const size_t colon = address.rfind(':');
  if (colon == std::string_view::npos) return {};
  std::string_view part = address.substr(colon + 1);
  if (call.function.result == kInet) part = address.substr(0, colon);
  if (part.starts_with('[')) part = part.substr(1, part.size() - 2);
  SQL_ASSIGN_OR_RETURN(*out, TextInput(Type{call.function.result}, part));
  return {};
}

void AddConnection(RegistryBuilder* b) {
  const FunctionBody client = SQL_BODY {
    SQL_SESSION_OR_RETURN(session);
    return PutAddress(call, session->ClientAddress(), out);
  };
  const FunctionBody server = SQL_BODY {
    SQL_SESSION_OR_RETURN(session);
    return PutAddress(call, session->ServerAddress(), out);
  };
  b->Stable("inet_client_addr", {}, kInet, client);
  b->Stable("inet_client_port", {}, kInt4, client);
  b->Stable("inet_server_addr", {}, kInet, server);
  b->Stable("inet_server_port", {}, kInt4, server);
  b->Volatile(
      "current_query", {}, kText, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        return PutText(session->CurrentQuery(), out);
      });
  // A writer reads its configuration only when it starts.
  for (const char* name : {"pg_postmaster_start_time", "pg_conf_load_time"}) {
    b->Stable(
        name, {}, kTimestamptz, SQL_BODY {
          SQL_SESSION_OR_RETURN(session);
          *out = Datum::Int(session->ServerStartTimestamp());
          return {};
        });
  }
  b->Stable(
      "pg_encoding_to_char", {kInt4}, kName, SQL_BODY {
        const Encoding* encoding = FindEncodingById(a[0].int_value());
        return PutText(encoding != nullptr ? encoding->name : "", out);
      });
  b->Stable(
      "pg_char_to_encoding", {kName}, kInt4, SQL_BODY {
        const Encoding* encoding = FindEncoding(a[0].string_value());
        *out = Datum::Int(encoding != nullptr ? encoding->id : -1);
        return {};
      });
  b->Stable(
      "pg_client_encoding", {}, kName, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        SQL_ASSIGN_OR_RETURN(auto name, session->GetSetting("client_encoding", false));
        return PutOptional(name, out);
      });
  b->Stable(
      "getdatabaseencoding", {}, kName, SQL_BODY { return PutText("UTF8", out); });
}

template <bool kNulls>
SqlStatus CountArguments(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  int64_t count = 0;
  for (size_t i = 0; i < n; ++i) count += a[i].is_null() == kNulls ? 1 : 0;
  *out = Datum::Int(count);
  return {};
}

void AddValueInspection(RegistryBuilder* b) {
  const FunctionBody type_of = SQL_BODY {
    *out = Datum::Int(call.args[0]->type.oid);
    return {};
  };
  b->Stable("pg_typeof", {kAny}, kRegtype, type_of).strict = false;
  for (Function* count : {&b->Add("num_nulls", {kAny}, kInt4, CountArguments<true>),
                          &b->Add("num_nonnulls", {kAny}, kInt4, CountArguments<false>)}) {
    count->variadic = true;
    count->strict = false;
  }
}

}  // namespace

void RegisterSessionFunctions(RegistryBuilder* b) {
  AddIdentity(b);
  AddTransactions(b);
  AddConnection(b);
  AddValueInspection(b);
}

}  // namespace borealis::sql
