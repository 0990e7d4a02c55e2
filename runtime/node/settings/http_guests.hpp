#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <troupe/cluster/map/error.hpp>
#include <troupe/runtime/http/access/access.hpp>
#include <troupe/runtime/node_options.hpp>

namespace troupe {

/// Whom a node's HTTP interface serves: by the file of `http.access`, which may
/// change while it runs.
///
/// Errors:  `open` refuses a file that says nothing sensible. Later the last
/// good
///          rules stay, and the log and `trouble` say what is wrong.
/// Threads: any.
class http_guests {
public:
  /// `node`: its name, for the log.
  explicit http_guests(std::string node) : node_(std::move(node)) {}

  /// Again for new options.
  failure open(const node_options& from);

  /// For the server.
  std::shared_ptr<const http::guest_book> book() const { return book_; }

  /// Reads the file again.
  void look();

  /// What is wrong with the file that is there now; code none: nothing.
  failure trouble() const;

private:
  const std::string node_;
  const std::shared_ptr<http::guest_book> book_ =
      std::make_shared<http::guest_book>();
  mutable std::mutex mutex_;           // for what follows
  std::vector<std::string> own_names_; // of its addresses
  std::string path_;                   // empty: everybody may do everything
  bool certificates_ = false;
  std::vector<std::string> names_;
  std::optional<std::string> text_; // as it was read last; none: it was not
  failure trouble_;
};

} // namespace troupe
