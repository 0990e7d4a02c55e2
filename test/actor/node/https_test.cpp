// HTTP of nodes with certificates.
#include <test/actor/key_files.hpp>
#include <test/actor/silent_handler.hpp>
#include <test/catch.hpp>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <troupe/runtime/health/node_checks.hpp>
#include <troupe/runtime/node/settings/http_keys.hpp>
#include <troupe/troupe.hpp>

#include "http_client.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

tls::issued people_ca() {
  return tls::make_ca(tls::valid_for(std::chrono::days{2}, {"people"}));
}

/// The status of /healthz over TLS, by who believes this CA; 0: no answer.
int ask_https(const node& to, const tls::certificate& ca) {
  auto where = *link::parse_address(to.http_address());
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_port = htons(where.port);
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  REQUIRE(::connect(fd, reinterpret_cast<sockaddr*>(&at), sizeof at) == 0);
  tls::context_ptr context{SSL_CTX_new(TLS_client_method())};
  SSL_CTX_set_cert_store(context.get(), tls::store_of({ca}).release());
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  tls::session_ptr x{SSL_new(context.get())};
  SSL_set_fd(x.get(), fd);
  char answer[13] = "";
  std::string_view request = "GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n";
  if (SSL_connect(x.get()) == 1
      && SSL_write(x.get(), request.data(), static_cast<int>(request.size()))
             > 0)
    SSL_read(x.get(), answer, sizeof answer - 1);
  ::close(fd);
  return std::atoi(answer + std::min<std::size_t>(9, std::strlen(answer)));
}

} // namespace

TEST_CASE("node: HTTP is encrypted as the links are", "[actor][node]") {
  key_files files;
  auto options = with_http("a");
  options.tls = files.options();
  options.http_client_ca =
      files.put("people.pem", tls::to_pem(people_ca().cert));
  {
    node a{options};
    REQUIRE_FALSE(a.start());
    CHECK(a.http_url() == "https://" + a.http_address() + "/");
    CHECK(ask_https(a, files.ca().cert) == 200);
    CHECK(ask_https(a, people_ca().cert) == 0);
    CHECK(ask_http(a, "GET", "/healthz").status == "400");
  }
  options.tls.mode = "prefer"; // not all are ready yet
  node b{options};
  REQUIRE_FALSE(b.start());
  CHECK(b.http_url() == "http://" + b.http_address() + "/");
  CHECK(ask_https(b, files.ca().cert) == 200);
  CHECK(ask_http(b, "GET", "/healthz").status == "200");
}

TEST_CASE("node: who signs for people does not sign for nodes",
          "[actor][node]") {
  key_files files;
  auto options = with_http("a");
  options.http_client_ca = files.options().ca;
  CHECK(node{options}.start().detail.find("HTTP is not encrypted")
        != std::string::npos);
  options.tls = files.options();
  CHECK(node{options}.start().detail.find("signs for nodes too")
        != std::string::npos);
  auto below = tls::make_ca(tls::valid_for(std::chrono::days{1}, {"people"}),
                            &files.ca());
  options.http_client_ca = files.put("people.pem", tls::to_pem(below.cert));
  CHECK(node{options}.start().detail.find("signs for nodes too")
        != std::string::npos);
  options.tls.names = {"127.0.0.1"};
  CHECK_FALSE(node{options}.start());
}

TEST_CASE("node: HTTP takes new certificates while it runs, and no wrong ones",
          "[actor][node]") {
  key_files files;
  silent_handler nobody;
  link::asio_transport links{{}, "127.0.0.1:0", nobody};
  link::link_keys of_links{links};
  http_keys keys{of_links};
  node_options options;
  options.tls = files.options();
  options.http_client_ca =
      files.put("people.pem", tls::to_pem(people_ca().cert));
  REQUIRE_FALSE(of_links.open(options.tls, "127.0.0.1:7101"));
  REQUIRE_FALSE(keys.open(options));
  auto now = [&] { return keys.safety()->now().context; };
  auto first = now();
  REQUIRE(first);
  CHECK_FALSE(keys.look());
  CHECK(now() == first);

  files.put("people.pem", "not there yet");
  auto news = keys.look();
  REQUIRE(news);
  CHECK_FALSE(news->good);
  CHECK(news->text.find("people.pem") != std::string::npos);
  CHECK_FALSE(keys.look()); // it was told
  CHECK_FALSE(keys.trouble().empty());
  CHECK(now() == first);

  // The node's own is exchanged all the same.
  files.write();
  REQUIRE(of_links.look());
  CHECK_FALSE(keys.look());
  auto second = now();
  CHECK(second != first);

  files.put("people.pem", tls::to_pem(people_ca().cert));
  CHECK_FALSE(keys.look());
  CHECK(keys.trouble().empty());
  CHECK(now() != second);
}

TEST_CASE("node: the end of its certificate is told in time", "[actor][node]") {
  tls::date now{std::chrono::days{20'000}};
  auto told = [&](std::chrono::hours left) {
    health::problems found;
    check_certificate("n1", health::certificate_use::links,
                      {now - std::chrono::days{300}, now + left}, now, found);
    return found.empty() ? std::nullopt : std::optional{found[0]};
  };
  CHECK_FALSE(told(std::chrono::days{15}));
  REQUIRE(told(std::chrono::days{13}));
  CHECK_FALSE(told(std::chrono::days{13})->urgent);
  CHECK(told(std::chrono::hours{5})->urgent);
  CHECK(told(-std::chrono::hours{5})->what.find("other nodes refuse it")
        != std::string::npos);
}
