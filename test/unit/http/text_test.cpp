#include <test/catch.hpp>

#include <troupe/runtime/http/host.hpp>
#include <troupe/runtime/http/json/json_body.hpp>
#include <troupe/runtime/http/uri.hpp>

using namespace troupe::http;

TEST_CASE("uri: paths and queries are decoded after they are split",
          "[unit][http]") {
  auto x = parse_uri("/a/b%2Fc/%C3%A9/a+b?k=v%26&empty=&bare&p=a+b%2Bc=d%20e");
  REQUIRE(x);
  CHECK(x->path == std::vector<std::string>{"a", "b/c", "\xc3\xa9", "a+b"});
  CHECK(x->query
        == std::map<std::string, std::string>{
            {"k", "v&"}, {"empty", ""}, {"bare", ""}, {"p", "a b+c=d e"}});
  CHECK(parse_uri("/")->path.empty());
  CHECK(parse_uri("/?")->query.empty());
  CHECK(parse_uri("/a/")->path == std::vector<std::string>{"a", ""});
}

TEST_CASE("uri: what is no target is refused", "[unit][http]") {
  for (auto text : {"", "*", "ftp://host/", "host:80", "a/b"})
    CHECK(parse_uri(text).error().code == api_errc::malformed);
  CHECK(parse_uri("/%").error().code == api_errc::bad_percent_encoding);
  CHECK(parse_uri("/?a=1&a=1").error().code == api_errc::duplicate_parameter);
}

TEST_CASE("uri: an absolute target is taken as its path and query",
          "[unit][http]") {
  auto x = parse_uri("http://[::1]:8101/v1/a%2Fb?k=v");
  REQUIRE(x);
  CHECK(x->path == std::vector<std::string>{"v1", "a/b"});
  CHECK(x->query.at("k") == "v");
  for (auto text : {"http://a", "HTTP://a/", "https://a:1?"}) {
    REQUIRE(parse_uri(text));
    CHECK(parse_uri(text)->path.empty());
  }
  CHECK(parse_uri("http://a?k=v/w")->query.at("k") == "v/w");
  CHECK(split_target("http://a:1?k=v").host == "a:1");
}

TEST_CASE("host: names, addresses and ports pass, all else does not",
          "[unit][http]") {
  for (auto text : {"", "node", "node:8101", "node:", "my_node.local.:80",
                    "127.0.0.1:1", "[::1]", "[::1]:8101", "[fe80::1%25eth0]:1",
                    "::1", "::1:8101", "1:2:3:4:5:6:7:8:8101"})
    CHECK(text + std::to_string(is_host(text)) == text + std::string("1"));
  for (auto text : {"a b", "a/b", "http://a", "user@a", "a:b", "a:1:2", "a:-1",
                    "[::1", "[::1]8101", "[::1]:x", "[]", "[a]", "[1.2.3.4]",
                    "::x", "[::1]]", "Jos\xe9", "a\"b"})
    CHECK(text + std::to_string(is_host(text)) == text + std::string("0"));
}

TEST_CASE("uri: every byte survives encoding", "[unit][http]") {
  std::string all;
  for (int i = 0; i < 256; ++i)
    all += static_cast<char>(i);
  auto text = percent_encode(all);
  CHECK(text.find_first_of("/?&=+ #") == text.npos);
  CHECK(*percent_decode(text) == all);
}

TEST_CASE("json body: an object is split into its members as written",
          "[unit][http]") {
  std::string body = R"( { "a" : {"x":[1,{"y":"}]"}]} , "b\n":-1.50e3,)"
                     R"("c":"q\"\\" ,"d":[ ] , "e":true} )";
  auto x = split_json_object(body);
  REQUIRE(x);
  CHECK(*x
        == json_members{{"a", R"({"x":[1,{"y":"}]"}]})"},
                        {"b\n", "-1.50e3"},
                        {"c", R"("q\"\\")"},
                        {"d", "[ ]"},
                        {"e", "true"}});
  CHECK(split_json_object("{}")->empty());
  CHECK(*json_string(*x, "c") == "q\"\\");
  CHECK_FALSE(json_string(*x, "d"));
  CHECK_FALSE(json_string(*x, "none"));
}

TEST_CASE("json body: what editors put around it is passed over",
          "[unit][http]") {
  using namespace std::string_literals;
  for (auto& text : {"\ufeff {\"a\": 1}"s, "\ufeff\ufeff{\"a\": 1}"s,
                     "\r\n{\r\n\t\"a\": 1\r\n}\r\n\r\n"s, "{\"a\": 1}\n\0"s}) {
    auto x = split_json_object(text);
    REQUIRE(x);
    CHECK(*x == json_members{{"a", "1"}});
  }
}

TEST_CASE("json body: other bytes than UTF-8 are named", "[unit][http]") {
  using namespace std::string_literals;
  auto text = GENERATE("\xff\xfe{\0}\0"s, "\xfe\xff\0{\0}"s, "{\0}\0"s,
                       "\0{\0}"s, "{\0\0\0}\0\0\0"s, "\x1f\x8b\x08\0\0"s);
  auto why = split_json_object(text);
  REQUIRE_FALSE(why);
  CHECK(why.error().code == api_errc::invalid_json);
  CHECK(why.error().detail.starts_with("the body is not UTF-8 text"));
  CHECK_FALSE(why.error().hint.empty());
}

TEST_CASE("json body: what shells, forms and documents make of JSON is named",
          "[unit][http]") {
  auto check = [](const std::string& text, const std::string& what) {
    INFO(text);
    auto why = split_json_object(text);
    REQUIRE_FALSE(why);
    CHECK(why.error().code == api_errc::invalid_json);
    CHECK(why.error().detail.substr(0, what.size()) == what);
  };
  check("", "the body is empty");
  check("\r\n", "the body is empty");
  check(R"('{"type":)", "the body is in single quotes");
  check("{type: counter.Add}", "the body has names without quotes");
  check(R"({"a": 1, b: 2})", "the body has names without quotes");
  check("{'type': 'counter.Add'}", "the body has single quotes");
  check(R"({"type": 'counter.Add'})", "the body has single quotes");
  check("{\u201ctype\u201d: 1}", "the body has typographic quotes");
  check("{\u00a0\"type\": 1}", "the body has a no-break space");
  check("{\"type\": 1}\u200b", "the body has an invisible character");
  check("{\"a\": \"Jos\xe9\"}", "the body is not UTF-8 text");
  check("{\"a\": \"Jos\xe9 and more\"}", "the body is not UTF-8 text");
  check("{\"a\": \"\u20ac\u20ac\u20ac\", \u20ac}", "the body is not JSON");
  check("type=counter.Add&message=1", "the body is a form");
  check("%7B%22type%22%3A1%7D", "the body is percent-encoded");
  check(R"("{""type"": 1}")", "the body has its quotes doubled");
  check("--b1\r\nContent-Disposition: form-data\r\n",
        "the body is a multipart form");
  check("eyJhIjogMX0=\n", "the body is not JSON");
  check(R"({"a)", "the body is not JSON");
  auto twice = split_json_object(R"("{\"type\": 1}")");
  REQUIRE_FALSE(twice);
  CHECK(twice.error().detail == "the body is a string, not an object");
}

TEST_CASE("json body: nesting is bounded", "[unit][http]") {
  auto nested = [](std::size_t depth) {
    return R"({"a":)" + std::string(depth - 1, '[')
           + std::string(depth - 1, ']') + "}";
  };
  CHECK(split_json_object(nested(json_depth_max)));
  auto x = split_json_object(nested(json_depth_max + 1));
  REQUIRE_FALSE(x);
  CHECK(x.error().code == api_errc::malformed);
}

TEST_CASE("json body: an error names the place", "[unit][http]") {
  auto x = split_json_object(R"({"a": nope})");
  REQUIRE_FALSE(x);
  CHECK(x.error().code == api_errc::invalid_json);
  CHECK(x.error().detail.find("column 8") != std::string::npos);
}
