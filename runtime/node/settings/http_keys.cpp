#include <troupe/runtime/node/settings/http_keys.hpp>

#include <utility>

#include <troupe/runtime/tls/client_cas.hpp>

namespace troupe {

std::optional<tls::refusal> http_keys::open(const node_options& from) {
  std::lock_guard guard{mutex_};
  auto before = std::exchange(options_, from);
  auto why = update();
  if (why && own_)
    options_ = std::move(before);
  return why;
}

// A file with an error keeps its previous content, and the others take effect.
std::optional<tls::refusal> http_keys::update() {
  auto links = links_.now();
  auto own = options_.http_cert.empty()
                 ? tls::result<tls::credentials::pointer>{links.own}
                 : tls::credentials::read_for_server(options_.http_cert,
                                                     options_.http_key);
  if (own && !*own) {
    own_ = nullptr;
    safety_->set({});
    return std::nullopt;
  }
  auto known = tls::read_client_cas(options_.http_client_ca, options_.tls);
  std::optional<tls::refusal> why;
  if (!own || !known)
    why = own ? known.error() : own.error();
  if (why && !own_)
    return why;
  auto shown = own ? *own : own_;
  auto trusted = known ? std::move(*known) : known_;
  bool takes_plain = links.own && links.takes_plain();
  if (!own_ || !shown->same_as(*own_) || trusted != known_
      || takes_plain != takes_plain_) {
    own_ = shown;
    known_ = std::move(trusted);
    takes_plain_ = takes_plain;
    safety_->set({own_->for_visitors(known_), takes_plain});
  }
  return why;
}

std::optional<tls::validity> http_keys::own_period() const {
  std::lock_guard guard{mutex_};
  return own_ && !options_.http_cert.empty() ? std::optional{own_->period()}
                                             : std::nullopt;
}

std::optional<link::link_keys::news> http_keys::look() {
  std::lock_guard guard{mutex_};
  auto why = update();
  auto before = std::exchange(trouble_, why ? why->what : "");
  if (!why || before == trouble_)
    return std::nullopt;
  return link::link_keys::news{false, "HTTP keeps its previous certificates: "
                                          + why->what + "; " + why->step};
}

std::string http_keys::trouble() const {
  std::lock_guard guard{mutex_};
  return trouble_;
}

} // namespace troupe
