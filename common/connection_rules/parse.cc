// Reads rules. What PostgreSQL accepts and Borealis cannot enforce is refused, never skipped.
#include <algorithm>
#include <bit>
#include <charconv>
#include <span>
#include <utility>

#include "common/connection_rules/rules.h"

namespace borealis::connection_rules {
namespace {

struct Word {
  std::string text;
  bool quoted = false;  // it begins with a quote, and so is no key word
};
using Field = std::vector<Word>;  // a list with commas; never empty
using Fields = std::span<const Field>;

constexpr std::string_view kBlanks = " \t";
constexpr size_t kNameBytesMax = 63;

std::string Quoted(std::string_view text) {
  return "\"" + std::string(text) + "\"";
}

// Removes a line from `text`, with those that a backslash at its end joins to it.
std::string TakeLine(std::string_view* text, int* lines_taken) {
  std::string line;
  while (!text->empty()) {
    const size_t end = std::min(text->find_first_of("\r\n"), text->size());
    const std::string_view part = text->substr(0, end);
    text->remove_prefix(end);
    if (text->starts_with('\r')) text->remove_prefix(1);
    if (text->starts_with('\n')) text->remove_prefix(1);
    ++*lines_taken;
    line += part;
    if (!part.ends_with('\\')) break;
    line.pop_back();
  }
  return line;
}

// A name with such a character looks right and matches nobody, which would void a `reject`.
Status CheckCharacters(const Word& word) {
  const auto is_control = [](unsigned char c) { return c < ' '; };
  if (std::ranges::any_of(word.text, is_control)) {
    return InvalidArgument("there is a control character; save the rules as UTF-8 text");
  }
  const auto is_ascii = [](unsigned char c) { return c < 0x80; };
  if (word.quoted || std::ranges::all_of(word.text, is_ascii)) return Status::Ok();
  return InvalidArgument(Quoted(word.text) +
                         " has a character that is not ASCII; put such a name in double quotes");
}

Result<Word> TakeWord(std::string_view* line) {
  Word word{.text = {}, .quoted = line->starts_with('"')};
  bool in_quotes = false;
  for (; !line->empty(); line->remove_prefix(1)) {
    const char c = line->front();
    if (!in_quotes && (c == ' ' || c == '\t' || c == ',' || c == '#')) break;
    if (in_quotes && line->starts_with("\"\"")) {
      word.text += '"';
      line->remove_prefix(1);
    } else if (c == '"') {
      in_quotes = !in_quotes;
    } else {
      word.text += c;
    }
  }
  if (in_quotes) return InvalidArgument("a double quote is not closed");
  if (word.text.empty()) return InvalidArgument("a list has an empty item");
  RETURN_IF_ERROR(CheckCharacters(word));
  return word;
}

Result<std::vector<Field>> SplitFields(std::string_view line) {
  std::vector<Field> fields;
  for (bool after_comma = false;;) {
    line.remove_prefix(std::min(line.find_first_not_of(kBlanks), line.size()));
    if (!after_comma && (line.empty() || line.starts_with('#'))) return fields;
    if (!after_comma) fields.emplace_back();
    ASSIGN_OR_RETURN(Word word, TakeWord(&line));
    fields.back().push_back(std::move(word));
    after_comma = line.starts_with(',');
    if (after_comma) line.remove_prefix(1);
  }
}

Result<Field> TakeList(Fields* fields, const std::string& what) {
  if (fields->empty()) return InvalidArgument("the " + what + " is missing");
  Field field = fields->front();
  *fields = fields->subspan(1);
  return field;
}

Result<std::string> TakeSingle(Fields* fields, const std::string& what) {
  ASSIGN_OR_RETURN(const Field field, TakeList(fields, what));
  if (field.size() > 1) return InvalidArgument("the " + what + " cannot be a list");
  return field.front().text;
}

Result<Transport> TakeTransport(Fields* fields) {
  ASSIGN_OR_RETURN(const std::string type, TakeSingle(fields, "connection type"));
  if (type == "host") return Transport::kAny;
  if (type == "hostssl") return Transport::kTls;
  if (type == "hostnossl") return Transport::kPlain;
  return InvalidArgument("the connection type " + Quoted(type) +
                         " is not supported; use host, hostssl or hostnossl");
}

Result<NamePattern> PatternOf(const Word& word, bool of_database) {
  using enum NamePattern::Kind;
  const std::string& text = word.text;
  if (text.size() > kNameBytesMax + (text.starts_with('+') ? 1 : 0)) {
    return InvalidArgument("the name " + Quoted(text) + " is longer than 63 bytes");
  }
  if (word.quoted) return NamePattern{kName, text};
  if (text.starts_with('@') || text.starts_with('/')) {
    return InvalidArgument(Quoted(text) +
                           ": files of names and regular expressions are not supported");
  }
  if (text == "all") return NamePattern{kAll};
  if (!of_database) {
    if (text == "+") return InvalidArgument("a role's name must follow \"+\"");
    return text.starts_with('+') ? NamePattern{kMemberOf, text.substr(1)}
                                 : NamePattern{kName, text};
  }
  if (text == "sameuser") return NamePattern{kSameUser};
  if (text == "samerole" || text == "samegroup") return NamePattern{kSameRole};
  return text == "replication" ? NamePattern{kReplication} : NamePattern{kName, text};
}

Result<std::vector<NamePattern>> TakePatterns(Fields* fields, bool of_database) {
  ASSIGN_OR_RETURN(const Field field, TakeList(fields, of_database ? "database" : "role"));
  std::vector<NamePattern> patterns;
  for (const Word& word : field) {
    ASSIGN_OR_RETURN(NamePattern pattern, PatternOf(word, of_database));
    patterns.push_back(std::move(pattern));
  }
  return patterns;
}

Result<int> TakeMask(Fields* fields, const std::string& host, const IpAddress& base) {
  ASSIGN_OR_RETURN(const std::string text, TakeSingle(fields, "mask"));
  const std::optional<IpAddress> mask = ParseIpAddress(text);
  if (!mask) {
    return InvalidArgument("the address " + Quoted(host) + " needs a prefix length, as in " + host +
                           "/" + std::to_string(base.bits()));
  }
  int prefix = 0;
  for (const uint8_t byte : mask->bytes) prefix += std::popcount(byte);
  if (mask->is_v6 == base.is_v6 && mask->Masked(prefix) == *mask) return prefix;
  return InvalidArgument(Quoted(text) + " is not a mask for " + Quoted(host));
}

Status TakeAddresses(Fields* fields, Rule* rule) {
  ASSIGN_OR_RETURN(const std::string text, TakeSingle(fields, "address"));
  if (text == "all") return Status::Ok();
  const size_t slash = text.find('/');
  const std::optional<IpAddress> base = ParseIpAddress(text.substr(0, slash));
  if (!base) {
    return InvalidArgument("the address " + Quoted(text) +
                           " is neither all nor a range such as 10.0.0.0/8 or fd00::/8");
  }
  if (IsMappedIpv4(*base)) return InvalidArgument("write " + Quoted(text) + " as an IPv4 range");
  int prefix = -1;
  if (slash == std::string::npos) {
    ASSIGN_OR_RETURN(prefix, TakeMask(fields, text, *base));
  } else {
    const char* const end = text.data() + text.size();
    if (std::from_chars(text.data() + slash + 1, end, prefix).ptr != end) prefix = -1;
  }
  if (prefix < 0 || prefix > base->bits()) {
    return InvalidArgument("the prefix length of " + Quoted(text) + " must be from 0 to " +
                           std::to_string(base->bits()));
  }
  rule->addresses = IpRange{*base, prefix};
  return Status::Ok();
}

// PostgreSQL's md5 also uses SCRAM for a role that has a SCRAM verifier, and here all have.
Result<Method> TakeMethod(Fields* fields) {
  ASSIGN_OR_RETURN(const std::string method, TakeSingle(fields, "method"));
  if (method == "scram-sha-256" || method == "md5") return Method::kScram;
  if (method == "cert") return Method::kCertificate;
  if (method == "reject") return Method::kReject;
  return InvalidArgument("the method " + Quoted(method) +
                         " is not supported; use scram-sha-256, cert or reject");
}

Status TakeOptions(Fields* fields, Rule* rule) {
  const bool by_certificate = rule->method == Method::kCertificate;
  if (by_certificate) rule->certificate = CertificateCheck::kName;
  while (!fields->empty()) {
    ASSIGN_OR_RETURN(const std::string option, TakeSingle(fields, "option"));
    if (option == "clientcert=verify-full") {
      rule->certificate = CertificateCheck::kName;
    } else if (option != "clientcert=verify-ca") {
      return InvalidArgument(
          "the option " + Quoted(option) +
          " is not supported; use clientcert=verify-ca or clientcert=verify-full");
    } else if (by_certificate) {
      return InvalidArgument("the method cert always checks the name; remove " + option);
    } else {
      rule->certificate = CertificateCheck::kIssuer;
    }
  }
  if (rule->certificate == CertificateCheck::kNone || rule->transport == Transport::kTls) {
    return Status::Ok();
  }
  return InvalidArgument("only a hostssl rule can ask for a certificate");
}

Status AddRuleOfLine(std::string_view line, int number, Rules* rules) {
  ASSIGN_OR_RETURN(const std::vector<Field> all, SplitFields(line));
  if (all.empty()) return Status::Ok();
  Fields fields = all;
  Rule& rule = rules->emplace_back();
  rule.line = number;
  ASSIGN_OR_RETURN(rule.transport, TakeTransport(&fields));
  ASSIGN_OR_RETURN(rule.databases, TakePatterns(&fields, /*of_database=*/true));
  ASSIGN_OR_RETURN(rule.roles, TakePatterns(&fields, /*of_database=*/false));
  RETURN_IF_ERROR(TakeAddresses(&fields, &rule));
  ASSIGN_OR_RETURN(rule.method, TakeMethod(&fields));
  return TakeOptions(&fields, &rule);
}

}  // namespace

Result<Rules> ParseRules(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  Rules rules;
  for (int lines_taken = 0; !text.empty();) {
    const int number = lines_taken + 1;
    const Status status = AddRuleOfLine(TakeLine(&text, &lines_taken), number, &rules);
    if (status.ok()) continue;
    return InvalidArgument("line " + std::to_string(number) + ": " + status.message());
  }
  if (rules.empty()) return InvalidArgument("there is no rule, so nobody could connect");
  return rules;
}

}  // namespace borealis::connection_rules
