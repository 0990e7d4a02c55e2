#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <troupe/runtime/link/link_keys.hpp>
#include <troupe/runtime/node_options.hpp>
#include <troupe/runtime/socket/encryption.hpp>

namespace troupe {

/// The certificate of HTTP, which is `http.cert` or else that of the links, and
/// the CAs of its clients.
///
/// Errors:  `open` refuses a wrong file. Later the last good one stays, and
///          `look` and `trouble` say what is wrong.
/// Threads: any.
class http_keys {
public:
  explicit http_keys(const link::link_keys& links) : links_(links) {}

  /// Again for new options, after the links have taken theirs.
  std::optional<tls::refusal> open(const node_options& from);

  /// Reads the file again, and takes the links' certificate of now.
  std::optional<link::link_keys::news> look();

  std::string trouble() const;
  /// Of `http.cert`, if that is set.
  std::optional<tls::validity> own_period() const;

  /// For the server, after `open`.
  std::shared_ptr<const http::encryption> safety() const { return safety_; }

private:
  std::optional<tls::refusal> update();

  const link::link_keys& links_;
  const std::shared_ptr<http::encryption> safety_ =
      std::make_shared<http::encryption>();
  mutable std::mutex mutex_; // for what follows
  node_options options_;
  bool takes_plain_ = false;
  tls::credentials::pointer own_;
  tls::certificates known_;
  std::string trouble_;
};

} // namespace troupe
