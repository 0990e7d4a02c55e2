#include <troupe/runtime/ctl/credentials/shown_chain.hpp>

#include <troupe/runtime/ctl/client/wire.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>

#include <boost/beast/core/error.hpp>

namespace troupe::ctl {

namespace {

int keep_chain(X509_STORE_CTX* at, void* to) {
  auto& out = *static_cast<tls::certificates*>(to);
  auto* all = X509_STORE_CTX_get0_untrusted(at);
  for (int i = 0; i < sk_X509_num(all); ++i) {
    auto* x = sk_X509_value(all, i);
    X509_up_ref(x);
    out.emplace_back(tls::certificate_ptr{x});
  }
  return 1;
}

} // namespace

tls::certificates shown_chain(const address& at,
                              std::chrono::milliseconds timeout) {
  auto fail = [&](exit_code code, const std::string& what, const char* hint) {
    return failure{code, to_string(at) + ' ' + what, hint};
  };
  wire server;
  if (auto ec = server.dial(at, wire::clock::now() + timeout))
    throw fail(exit_code::unreachable, "cannot be reached: " + ec.message(),
               "start the server, or name another port");
  tls::certificates out;
  tls::context_ptr context{SSL_CTX_new(TLS_client_method())};
  SSL_CTX_set_security_level(context.get(), 0); // to see weak ones too
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_cert_verify_callback(context.get(), keep_chain, &out);
  tls::session_ptr session{SSL_new(context.get())};
  if (!tls::is_ip(at.host))
    SSL_set_tlsext_host_name(session.get(), at.host.c_str());
  auto ec = server.shake_hands(std::move(session));
  if (!out.empty()) // it may want one of ours, and go on no further
    return out;
  if (ec == boost::beast::error::timeout)
    throw fail(exit_code::deadline,
               "accepts connections, but shows no certificate",
               "it may not speak TLS; or try again with a longer --timeout");
  auto why = server.stream().trouble();
  throw fail(exit_code::refused,
             why.empty() ? "closes the connection, and shows no certificate"
                         : why,
             "tls.mode may be off there; or it is the port of something else");
}

} // namespace troupe::ctl
