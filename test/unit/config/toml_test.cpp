#include <filesystem>
#include <fstream>
#include <random>

#include <unistd.h>

#include <test/catch.hpp>

#include <troupe/runtime/config/nearest_name.hpp>
#include <troupe/runtime/config/toml_file.hpp>

using namespace troupe;
using namespace troupe::config;

namespace {

using namespace std::literals;

struct written_file {
  std::string path = (std::filesystem::temp_directory_path()
                      / ("troupe-toml-" + std::to_string(::getpid())))
                         .string();

  explicit written_file(const std::string& text) {
    std::ofstream{path, std::ios::binary} << text;
  }
  ~written_file() { std::filesystem::remove(path); }
};

// Detail and hint, without the path.
std::string complaint(const result<toml_file>& x, const std::string& path) {
  if (x)
    return "none";
  auto out = x.error().detail + "; " + x.error().hint;
  REQUIRE(out.starts_with(path));
  return out.substr(path.size());
}

std::string complaint_about(const std::string& text) {
  written_file file{text};
  return complaint(read_toml(file.path), file.path);
}

constexpr auto sample = R"(# A node
name = "n1"
join = [
  "n1:7101",
  "n2:7101",
]
weight = 1_00
[http]
listen = "127.0.0.1:8101"
[labels]
"topology.zone" = 'a\b'
[[caller]]
name = "ci"
expires = 2027-06-30
[[caller]]
name = "old"
expires = 2027-06-30T12:00:00+02:00
share = 0.5
on = true
)";

} // namespace

TEST_CASE("toml: a value knows its type and its line", "[unit][config]") {
  auto file = parse_toml(sample, "node.toml");
  REQUIRE(file);
  auto& all = file->all;
  CHECK(*all.find("name")->as<std::string>() == "n1");
  CHECK(file->place_of(*all.find("name")) == "node.toml:2");
  auto& join = *all.find("join")->as<toml_value::list>();
  REQUIRE(join.size() == 2);
  CHECK(*join[1].as<std::string>() == "n2:7101");
  CHECK(join[1].line == 5);
  CHECK(*all.find("weight")->as<std::int64_t>() == 100);
  CHECK(file->place_of(*all.find("http")->find("listen")) == "node.toml:9");
  CHECK(*all.find("labels")->find("topology.zone")->as<std::string>()
        == "a\\b");
  auto& callers = *all.find("caller")->as<toml_value::list>();
  REQUIRE(callers.size() == 2);
  using namespace std::chrono;
  auto day = sys_days{2027y / 6 / 30};
  CHECK(*callers[0].find("expires")->as<toml_date>() == toml_date{day, false});
  CHECK(*callers[1].find("expires")->as<toml_date>()
        == toml_date{day + 10h, true});
  CHECK(*callers[1].find("share")->as<double>() == 0.5);
  CHECK(*callers[1].find("on")->as<bool>());
  CHECK(all.find("nothing") == nullptr);
  CHECK(join[1].find("nothing") == nullptr);
  CHECK(callers[1].find("on")->as<std::string>() == nullptr);
  std::string order;
  for (auto& member : *all.as<toml_value::table>())
    order += member.name + ' ';
  CHECK(order == "name join weight http labels caller ");
}

TEST_CASE("toml: files are taken as editors save them", "[unit][config]") {
  for (auto& text :
       {"name = \"M\u00fc\""s, "\ufeffname = \"M\u00fc\"\n"s,
        "\r\nname = \"M\u00fc\"\r\n"s, "\tname=\"M\u00fc\"\t\n"s}) {
    written_file file{text};
    auto x = read_toml(file.path);
    REQUIRE(x);
    CHECK(*x->all.find("name")->as<std::string>() == "M\u00fc");
  }
  written_file empty{""};
  CHECK(read_toml(empty.path)->all.as<toml_value::table>()->empty());
  CHECK(complaint_about("a\0=\0\1\0"s)
        == ":1 is not UTF-8 text; save it as UTF-8");
  CHECK(complaint_about("\xff\xfe"s + "a\0"s)
        == ":1 is not UTF-8 text; save it as UTF-8");
  CHECK(complaint_about("a = 1\nb = \"M\xfc\"\n")
        == ":2 is not UTF-8 text; save it as UTF-8");
  CHECK(complaint_about("abc\0def"s)
        == ":1 is not UTF-8 text; save it as UTF-8");
  CHECK(complaint_about("a = 1\rb = 2\r")
        == ":1: key-value pair: expected '\\n' after '\\r', saw 'b'; save it "
           "with the line ends of Unix or Windows");
}

TEST_CASE("toml: what is no small file is refused at once", "[unit][config]") {
  auto refused = [](const std::string& path) {
    return complaint(read_toml(path), path);
  };
  CHECK(refused("/nowhere/node.toml").starts_with(" does not exist; "));
  CHECK(refused("/tmp") == " is a directory; name a file in it");
  CHECK(refused("/dev/null") == " is a device, not a file; name a text file");
  CHECK(refused("/dev/zero") == " is a device, not a file; name a text file");
  written_file large{"a = 1\n"};
  std::filesystem::resize_file(large.path, 100u << 20);
  CHECK(refused(large.path)
        == " has more than 1024 KiB, too many for such a file; check that it "
           "is the right file");
}

TEST_CASE("toml: mistakes are told with their line and what to write",
          "[unit][config]") {
  auto hint = [](const std::string& line) {
    auto out = complaint_about("a = 1\n" + line + "\n");
    CAPTURE(out);
    REQUIRE(out.starts_with(":2: "));
    return out.substr(out.rfind("; ") + 2);
  };
  CHECK(hint("listen = 127.0.0.1:7101")
        == "write text in quotes: listen = \"127.0.0.1:7101\"");
  CHECK(hint("http.listen = localhost:1")
        == "write text in quotes: http.listen = \"localhost:1\"");
  CHECK(hint("lease = 2s") == "write text in quotes: lease = \"2s\"");
  CHECK(hint("x = yes") == "write true or false, or a string in quotes");
  CHECK(hint("x = \u201ca\u201d") == "write \" in place of typographic quotes");
  CHECK(hint("x\u00a0= 1")
        == "write a space in place of the invisible character");
  CHECK(hint("Gr\u00f6\u00dfe = 1")
        == "put a name in quotes if it has characters other than letters, "
           "digits, - and _");
  CHECK(hint("listen: \"x\"") == "write name = value");
  CHECK(hint("a = 2")
        == "write each name once, and all of a [table] in one place");
  CHECK(hint("x = \"C:\\Users\"")
        == "write \\\\ for a backslash, or ' around the string");
  CHECK(hint("x = \"a")
        == "end the text with the quote that it began with, "
           "and write one value in a line");
  CHECK(hint("; x") == "write # in front of a comment");
  CHECK(hint("x = 10:00:00")
        == "write for example 2027-06-30T12:00:00Z, or "
           "the text in quotes");
  CHECK(complaint_about("```toml\na = 1\n```\n")
        == ":1: these are code block markers; leave them out");
  CHECK(complaint_about("-----BEGIN PRIVATE KEY-----\nMII\n")
        == ":1: this is a certificate or a key; name a TOML file");
}

TEST_CASE("toml: no depth of tables ends the process", "[unit][config]") {
  auto many = [](std::size_t count, const std::string& part) {
    std::string out;
    while (count-- > 0)
      out += part;
    return out;
  };
  auto deep = many(100000, "a.") + "a";
  auto what = ":2: a name has too many parts; check that it is the right file";
  CHECK(complaint_about("\n" + deep + " = 1").starts_with(what));
  CHECK(complaint_about("\n[" + deep + "]").starts_with(what));
  CHECK(complaint_about("\nx = {y = '''z'''', " + deep + " = 1}")
            .starts_with(what));
  CHECK(
      complaint_about("\nx = \"\\\"\" #'\n" + deep + " = 1").starts_with(":3"));
  CHECK(complaint_about("x = " + many(100000, "["))
            .starts_with(":1: value: exceeded maximum nested value depth"));
  // Dots that are none of a name.
  CHECK(complaint_about("# " + deep + "\nx = \"" + deep + "\"\ny = '''\n" + deep
                        + "'''\nz = [" + many(1000, "1.5, ") + "]")
        == "none");
}

TEST_CASE("toml: damage is told in a sentence", "[unit][config]") {
  std::mt19937_64 random{1};
  constexpr std::string_view signs = "\"'=[]{}.,#\n\r\t \\-+:0a\xc3\xa9\0"sv;
  unsigned refused = 0;
  for (int i = 0; i < 20000; ++i) {
    std::string text{sample};
    for (auto n = 1 + random() % 4; n > 0; --n) {
      auto at = random() % text.size();
      if (random() % 2 == 0)
        text.erase(at, 1 + random() % 8);
      else
        text.insert(at, 1, signs[random() % signs.size()]);
    }
    auto x = parse_toml(text, "node.toml");
    if (x)
      continue;
    ++refused;
    CAPTURE(text);
    REQUIRE(x.error().detail.starts_with("node.toml:"));
    REQUIRE_FALSE(x.error().hint.empty());
  }
  CHECK(refused > 10000);
}

TEST_CASE("names: the nearest one is what was meant", "[unit][config]") {
  std::vector<std::string> names{"name",  "listen", "http.listen",
                                 "lease", "labels", "keeper_patience",
                                 "tick"};
  CHECK(nearest_name("nmae", names) == "name");
  CHECK(nearest_name("http.listne", names) == "http.listen");
  CHECK(nearest_name("http_listen", names) == "http.listen");
  CHECK(nearest_name("keeper-patience", names) == "keeper_patience");
  CHECK(nearest_name("Lease", names) == "lease");
  CHECK(nearest_name("label", names) == "labels");
  CHECK(nearest_name("link.listen", names) == "listen");
  CHECK(nearest_name("", names).empty());
  CHECK(nearest_name("colour", names).empty());
  CHECK(nearest_name(std::string(1000000, 'a'), names).empty());
}
