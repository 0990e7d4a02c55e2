#include <test/unit/tls/cas.hpp>

#include <troupe/runtime/tls/credentials.hpp>

using namespace troupe::tls;

TEST_CASE("certificates: what was ordered is what they say", "[unit][tls]") {
  test_ca ca;
  auto order = ca.order("n1", {"n1.example", "10.0.0.2", "::1", "*.pods.svc"});
  auto x = make_certificate(ca.ca, order).cert;
  CHECK(x.name() == "n1");
  CHECK(x.subject() == "CN = n1");
  CHECK(x.issuer() == ca.ca.cert.subject());
  CHECK(x.hosts() == order.hosts);
  CHECK(x.begins() == order.begins);
  CHECK(x.ends() == order.ends);
  CHECK(x.uses() == "servers and clients");
  CHECK(ca.ca.cert.uses() == "CA");
  CHECK(ca.sign("a", {}, use::servers).cert.uses() == "servers");
  CHECK(ca.sign("a", {}, use::clients).cert.uses() == "clients");
  CHECK(ca.sign("a", {}, use::unstated).cert.uses() == "servers and clients");
  order.ends = date{std::chrono::sys_days{std::chrono::year{9999} / 12 / 31}};
  auto last = make_certificate(ca.ca, order).cert;
  CHECK(to_string(last.ends()) == "9999-12-31 00:00:00 UTC");
}

TEST_CASE("certificates: they fit hosts as OpenSSL has it", "[unit][tls]") {
  test_ca ca;
  auto x =
      ca.sign("n1", {"n1.example", "10.0.0.2", "fe80::1", "*.pods.svc"}).cert;
  for (auto host : {"n1.example", "N1.Example", "n1.example.", "10.0.0.2",
                    "fe80::1", "fe80::1%eth0", "FE80:0::1", "a.pods.svc"})
    CHECK(x.fits(host));
  for (auto host : {"n1", "n2.example", "x.n1.example", "10.0.0.3", "::1",
                    "pods.svc", "a.b.pods.svc", ".example", "", "."})
    CHECK_FALSE(x.fits(host));
  auto old = ca.sign("old.example", {"10.0.0.2"}).cert; // no DNS name
  CHECK(old.fits("old.example"));
  CHECK(old.hosts() == std::vector<std::string>{"10.0.0.2", "old.example"});
}

TEST_CASE("certificates: the openssl command takes them, through a CA between "
          "too",
          "[unit][tls]") {
  test_ca ca;
  auto between = make_ca(ca.order("between", {}), &ca.ca);
  files dir;
  dir.write("ca.pem", to_pem(ca.ca.cert));
  dir.write("between.pem", to_pem(between.cert));
  auto holds = [&](const issued& x, const std::string& how) {
    dir.write("x.pem", to_pem(x.cert));
    return std::system(("cd " + dir.at.string()
                        + " && openssl verify -x509_strict -CAfile ca.pem "
                          "-untrusted between.pem "
                        + how + " x.pem >/dev/null 2>&1")
                           .c_str())
           == 0;
  };
  auto node = ca.sign("n1", {"n1.example"});
  CHECK(holds(node, "-purpose sslserver -verify_hostname n1.example"));
  CHECK(holds(node, "-purpose sslclient"));
  CHECK_FALSE(holds(node, "-verify_hostname n2.example"));
  CHECK(holds(make_certificate(between, ca.order("n2", {})), ""));
  CHECK_FALSE(holds(ca.sign("a", {}, use::clients), "-purpose sslserver"));
  CHECK_FALSE(holds(test_ca{"other"}.sign("n1", {}), ""));
}

TEST_CASE("certificates: they end with the first of those that vouch for them",
          "[unit][tls]") {
  using std::chrono::days;
  test_ca other;
  auto lasting = [&](const std::string& name, int so_many) {
    auto out = other.order(name, {});
    out.ends = other.now + days{so_many};
    return out;
  };
  auto [own_days, between_days, root_days] =
      GENERATE(table<int, int, int>({{5, 20, 30}, {30, 5, 20}, {20, 30, 5}}));
  auto root = make_ca(lasting("root", root_days));
  auto between = make_ca(lasting("between", between_days), &root);
  auto own = make_certificate(between, lasting("n1", own_days));
  auto unused = make_ca(lasting("unused", 1));
  auto all = credentials::make({own.cert, between.cert}, *own.key,
                               {unused.cert, root.cert});
  CHECK(all->ends() == other.now + days{5});
}
