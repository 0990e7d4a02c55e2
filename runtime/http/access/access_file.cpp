#include <troupe/runtime/http/access/access_file.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/config/nearest_name.hpp>
#include <troupe/runtime/config/toml_file.hpp>

#include <algorithm>
#include <utility>

namespace troupe::http {

namespace {

using config::toml_date;
using config::toml_file;
using config::toml_value;

constexpr std::size_t name_bytes_max = 200;

/// What is not understood may be a token in the wrong place: it is not quoted.
std::string without_secrets(std::string_view text) {
  constexpr std::size_t words_max = 16;
  std::string out, word;
  auto end = [&] {
    out += word.size() > words_max ? "..." : word;
    word.clear();
  };
  for (char x : text) {
    if (x == ' ' || x == '\'' || x == '"') {
      end();
      out += x;
    } else {
      word += x;
    }
  }
  end();
  return for_people(out);
}

std::string did_you_mean(std::string_view written,
                         const std::vector<std::string>& names) {
  auto near = config::nearest_name(written, names);
  return near.empty() ? "it takes " + list_of(names)
                      : "did you mean '" + near + "'?";
}

/// Reads one [[caller]]. What is wrong is thrown, and caught by `parse_access`.
class entry_reader {
public:
  entry_reader(const toml_file& file, const toml_value& from, bool certificates)
      : file_(file), from_(from), certificates_(certificates) {}

  access_entry read() {
    auto* members = from_.as<toml_value::table>();
    if (!members)
      refuse(from_, "a caller must be a table",
             "write [[caller]] above its name");
    static const std::vector<std::string> names = {"name", "roles", "regions",
                                                   "token_sha256", "expires"};
    for (auto& [name, value] : *members)
      if (name == "token")
        refuse(value, "this file must hold the token's SHA-256, not the token",
               "create a new token, since this one may have been exposed: "
               "troupectl token NAME --role ROLE");
      else if (!std::ranges::contains(names, name))
        refuse(value, "a caller has no '" + without_secrets(name) + "'",
               did_you_mean(name, names));
    read_name();
    read_roles();
    read_regions();
    read_token();
    read_end();
    return std::move(out_);
  }

private:
  [[noreturn]] void refuse(const toml_value& at, const std::string& detail,
                           std::string hint) const {
    throw file_.refuse(at, detail, std::move(hint));
  }

  void read_name() {
    constexpr auto hint = "write for example name = \"ci\"";
    auto* value = from_.find("name");
    if (!value)
      refuse(from_, "this caller has no name", hint);
    auto* text = value->as<std::string>();
    auto plain = [](unsigned char x) { return x >= ' ' && x != 0x7f; };
    if (!text || text->empty() || text->size() > name_bytes_max
        || !std::all_of(text->begin(), text->end(), plain))
      refuse(*value, "a name must be a single-line string of 1 to 200 bytes",
             hint);
    out_.name = *text;
  }

  /// The texts of a list, each of them on a line of its own, perhaps.
  template <class Each>
  void each_text(const toml_value& value, const char* hint, Each take) {
    auto* list = value.as<toml_value::list>();
    if (!list || list->empty())
      refuse(value, "this must be a non-empty list", hint);
    for (auto& one : *list) {
      auto* text = one.as<std::string>();
      if (!text || text->empty())
        refuse(one, "this must be a list of strings", hint);
      take(one, *text);
    }
  }

  void read_roles() {
    constexpr auto hint = "write for example roles = [\"read\", \"send\"]";
    auto* value = from_.find("roles");
    if (!value)
      refuse(from_, "'" + for_people(out_.name) + "' has no roles", hint);
    each_text(*value, hint, [&](auto& at, auto& text) {
      auto found = parse_role(text);
      std::vector<std::string> all;
      for (auto x : caller_roles)
        all.emplace_back(to_string(x));
      if (!found)
        refuse(at, "there is no role '" + without_secrets(text) + "'",
               did_you_mean(text, all));
      out_.roles.push_back(*found);
    });
  }

  void read_regions() {
    auto* value = from_.find("regions");
    if (!value)
      return;
    auto& roles = out_.roles;
    if (std::none_of(roles.begin(), roles.end(), is_per_region))
      refuse(
          *value,
          "regions apply to the roles send and data, which this caller lacks",
          "add the role, or leave the regions out");
    each_text(*value, "leave it out for all regions",
              [&](auto&, auto& text) { out_.regions.push_back(text); });
  }

  void read_token() {
    auto* value = from_.find("token_sha256");
    if (!value) {
      if (!certificates_)
        refuse(from_,
               "'" + for_people(out_.name)
                   + "' has no token_sha256, and client certificates are not "
                     "enabled",
               "make a token: troupectl token NAME --role ROLE; or set "
               "http.client_ca");
      return;
    }
    auto* text = value->as<std::string>();
    auto digest = text ? parse_digest(*text) : std::nullopt;
    if (!digest)
      refuse(*value, "this is not a SHA-256 of 64 hexadecimal digits",
             "generate a token and its hash: troupectl token NAME --role ROLE");
    if (*digest == digest_of(""))
      refuse(*value, "this is the SHA-256 of an empty string",
             "check that the hashing command received the token");
    out_.token = digest;
  }

  void read_end() {
    auto* value = from_.find("expires");
    if (!value)
      return;
    auto* date = value->as<toml_date>();
    if (!date)
      refuse(*value, "this is not a date", "write expires = 2027-06-30");
    out_.ends = date->at;
    if (!date->has_time) // the day is the last one
      *out_.ends += std::chrono::days{1};
  }

  static std::optional<token_digest> parse_digest(std::string_view text) {
    token_digest out;
    text = trimmed(text);
    if (text.size() != 2 * out.size())
      return std::nullopt;
    auto digit = [](char x) {
      return x >= '0' && x <= '9'   ? x - '0'
             : x >= 'a' && x <= 'f' ? x - 'a' + 10
             : x >= 'A' && x <= 'F' ? x - 'A' + 10
                                    : -1;
    };
    for (std::size_t i = 0; i < out.size(); ++i) {
      auto high = digit(text[2 * i]), low = digit(text[2 * i + 1]);
      if (high < 0 || low < 0)
        return std::nullopt;
      out[i] = static_cast<unsigned char>(high * 16 + low);
    }
    return out;
  }

  const toml_file& file_;
  const toml_value& from_;
  const bool certificates_;
  access_entry out_;
};

access_rules read_all(const toml_file& file, bool certificates) {
  constexpr auto hint = "begin each with a line [[caller]]";
  access_rules out;
  std::vector<std::pair<token_digest, const toml_value*>> seen;
  for (auto& [name, value] : *file.all.as<toml_value::table>()) {
    auto* callers = value.as<toml_value::list>();
    if (name != "caller")
      throw file.refuse(
          value, "there is no '" + without_secrets(name) + "' here",
          "the file may contain only callers: " + std::string{hint});
    if (!callers)
      throw file.refuse(value, "this is one table, not a list of them", hint);
    for (auto& one : *callers) {
      out.push_back(entry_reader(file, one, certificates).read());
      auto& token = out.back().token;
      if (!token)
        continue;
      for (auto& [other, at] : seen)
        if (other == *token)
          throw file.refuse(
              one,
              "this caller has the same token as the caller in line "
                  + std::to_string(at->line),
              "give each a token of its own");
      seen.emplace_back(*token, &one);
    }
  }
  if (out.empty())
    throw failure{errc::invalid_setting,
                  for_people(file.path)
                      + " names no caller: all requests would be rejected",
                  "make one: troupectl token NAME --role admin"};
  return out;
}

std::string toml_text(std::string_view text) {
  std::string out = "\"";
  for (char x : text) {
    if (static_cast<unsigned char>(x) < ' ' || x == 0x7f) {
      constexpr auto digits = "0123456789abcdef";
      out += std::string{"\\u00"} + digits[x >> 4] + digits[x & 15];
      continue;
    }
    if (x == '"' || x == '\\')
      out += '\\';
    out += x;
  }
  return out + '"';
}

template <class Texts>
std::string toml_list(const Texts& texts) {
  std::string out;
  for (auto& x : texts)
    out += (out.empty() ? "" : ", ") + toml_text(x);
  return '[' + out + ']';
}

} // namespace

config::result<access_rules> parse_access(std::string_view text,
                                          const std::string& path,
                                          bool certificates) {
  auto file = config::parse_toml(text, path);
  if (!file) {
    auto why = file.error();
    auto front = std::min(for_people(path).size(), why.detail.size());
    why.detail =
        why.detail.substr(0, front) + without_secrets(why.detail.substr(front));
    constexpr std::string_view quotes = "write text in quotes";
    if (why.hint.starts_with(quotes)) // and here it goes on with the text
      why.hint = quotes;
    return why;
  }
  try {
    return read_all(*file, certificates);
  } catch (const failure& why) {
    return why;
  }
}

std::string to_toml(const access_entry& x) {
  std::vector<std::string_view> roles;
  for (auto one : x.roles)
    roles.push_back(to_string(one));
  auto out = "[[caller]]\nname = " + toml_text(x.name)
             + "\nroles = " + toml_list(roles) + '\n';
  if (!x.regions.empty())
    out += "regions = " + toml_list(x.regions) + '\n';
  if (x.token) {
    constexpr auto digits = "0123456789abcdef";
    out += "token_sha256 = \"";
    for (auto byte : *x.token) {
      out += digits[byte >> 4];
      out += digits[byte & 15];
    }
    out += "\"\n";
  }
  if (x.ends)
    out += "expires = " + last_day(*x.ends) + '\n';
  return out;
}

} // namespace troupe::http
