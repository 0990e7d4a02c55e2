#include <test/unit/tls/cas.hpp>

#include <sys/stat.h>

#include <troupe/runtime/tls/pem_file.hpp>

using namespace troupe::tls;
using Catch::Matchers::StartsWith;
using troupe::test::has_text;

namespace {

std::string with_line_ends(const std::string& text, const std::string& end,
                           const std::string& indent = "") {
  std::string out = indent;
  for (char c : text)
    out += c == '\n' ? end + indent : std::string{c};
  return out;
}

std::string as_utf16(const std::string& text, bool little) {
  std::string out = little ? "\xff\xfe" : "\xfe\xff";
  for (char c : text)
    out += little ? std::string{c, '\0'} : std::string{'\0', c};
  return out;
}

std::string der_of(const certificate& x) {
  unsigned char* bytes = nullptr;
  auto size = i2d_X509(x.get(), &bytes);
  std::string out{reinterpret_cast<char*>(bytes),
                  static_cast<std::size_t>(size)};
  OPENSSL_free(bytes);
  return out;
}

template <class T>
std::string why(const result<T>& x) {
  REQUIRE_FALSE(x);
  CHECK_FALSE(x.error().step.empty());
  return x.error().what + "; " + x.error().step;
}

} // namespace

TEST_CASE("certificates: whatever editors and mails make of a file is read",
          "[unit][tls]") {
  test_ca ca;
  auto one = ca.sign("n1", {"n1.example"});
  auto pem = to_pem(one.cert);
  auto chain = pem + to_pem(ca.ca.cert);
  files dir;
  for (auto& text :
       {chain, "subject=CN = n1\n" + chain + "the end", "\xef\xbb\xbf" + chain,
        with_line_ends(chain, "\r\n"), with_line_ends(chain, "\n", "    "),
        pem + "\xef\xbb\xbf" + to_pem(ca.ca.cert), to_pem(*one.key) + chain,
        chain.substr(0, chain.size() - 1)}) {
    auto found = read_certificates(dir.write("a.pem", text));
    REQUIRE(found);
    REQUIRE(found->size() == 2);
    CHECK((*found)[0] == one.cert);
    CHECK((*found)[1] == ca.ca.cert);
  }
  for (auto& text : {as_utf16(chain, true), pem + as_utf16(pem, false)})
    CHECK(why(read_certificates(dir.write("a.pem", text)))
              .ends_with(" is not UTF-8 text; save it as UTF-8"));
}

TEST_CASE("certificates: a file that has none is named for what it is",
          "[unit][tls]") {
  test_ca ca;
  auto one = ca.sign("n1", {});
  auto pem = to_pem(one.cert);
  auto key = to_pem(*one.key);
  files dir;
  auto said = [&](std::string_view bytes) {
    auto path = dir.write("a.pem", bytes);
    auto out = why(read_certificates(path));
    CHECK_THAT(out, StartsWith(path));
    return out;
  };
  CHECK_THAT(said(key), has_text("no certificate, but a PRIVATE KEY"));
  CHECK_THAT(said(der_of(one.cert)), has_text("is a certificate in DER")
                                         && has_text("openssl x509 -inform"));
  CHECK_THAT(said(""), has_text("is empty"));
  CHECK_THAT(said(" \r\n"), has_text("is empty"));
  CHECK_THAT(said("hello"), has_text("has no PEM block"));
  CHECK_THAT(said(std::string(5 << 20, 'x')), has_text("is over 4 MiB"));
  CHECK_THAT(said("# mine\n" + pem.substr(0, 200)),
             has_text(":2: the CERTIFICATE that begins here has no end"));
  CHECK_THAT(said(pem.substr(0, 200) + "\n" + pem),
             has_text(":1: the CERTIFICATE that begins here has no end"));
  auto wrong = pem;
  wrong.replace(100, 4, "AAAA");
  wrong.erase(200, 8);
  CHECK_THAT(said(pem + wrong), has_text("that begins here is damaged"));
  CHECK_THAT(why(read_certificates(dir.at.string())),
             has_text("is a directory"));
  CHECK_THAT(why(read_certificates("/dev/null")),
             has_text("is not a regular file"));
  CHECK_THAT(why(read_certificates((dir.at / "none").string())),
             has_text("does not exist"));
  auto pipe = (dir.at / "pipe").string();
  REQUIRE(::mkfifo(pipe.c_str(), 0600) == 0);
  CHECK_THAT(why(read_certificates(pipe)), has_text("is not a regular file"));
}

TEST_CASE("certificates: keys are read, and what is none is named",
          "[unit][tls]") {
  test_ca ca;
  auto one = ca.sign("n1", {});
  files dir;
  auto path = dir.write("k.pem", to_pem(one.cert) + to_pem(*one.key));
  auto key = read_key(path);
  REQUIRE(key);
  CHECK(EVP_PKEY_eq(key->get(), one.key.get()) == 1);
  CHECK_THAT(why(read_key(dir.write("c.pem", to_pem(one.cert)))),
             has_text("has no private key, but a CERTIFICATE"));
  auto run = [&](const std::string& command) {
    return std::system(("cd " + dir.at.string() + " && openssl " + command
                        + " 2>/dev/null")
                           .c_str())
           == 0;
  };
  REQUIRE(run("pkey -in k.pem -aes128 -passout pass:word -out locked.pem"));
  REQUIRE(run("ec -in k.pem -aes128 -passout pass:word -out old.pem"));
  for (auto name : {"locked.pem", "old.pem"})
    CHECK_THAT(why(read_key((dir.at / name).string())),
               has_text("requires a passphrase") && has_text("openssl pkey"));
  REQUIRE(run("pkey -in k.pem -outform DER -out k.der"));
  CHECK_THAT(why(read_key((dir.at / "k.der").string())),
             has_text("is a private key in DER"));
  REQUIRE(run("pkcs12 -export -in k.pem -passout pass: -out k.p12"));
  CHECK_THAT(why(read_key((dir.at / "k.p12").string())),
             has_text("is a PKCS #12 file"));
  // With its curve in front, as older commands write it.
  REQUIRE(run("ecparam -name prime256v1 -genkey -out curve.pem"));
  CHECK(read_key((dir.at / "curve.pem").string()));
}
