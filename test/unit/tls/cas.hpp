#pragma once

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include <test/catch.hpp>

#include <troupe/runtime/tls/issue.hpp>

namespace troupe::tls {

/// A CA, and what it signs, from `now` - 1 day to `now` + 100 days.
struct test_ca {
  date now = date_now();
  issued ca;

  explicit test_ca(const std::string& name = "test CA")
      : ca(make_ca(order(name, {}))) {}

  certificate_order order(const std::string& name,
                          std::vector<std::string> hosts,
                          use what = use::servers_and_clients) const {
    return {name, std::move(hosts), what, now - std::chrono::days{1},
            now + std::chrono::days{100}};
  }

  issued sign(const std::string& name, std::vector<std::string> hosts,
              use what = use::servers_and_clients) const {
    return make_certificate(ca, order(name, std::move(hosts), what));
  }
};

/// A directory of files, gone at the end.
struct files {
  std::filesystem::path at;

  files() {
    auto form =
        (std::filesystem::temp_directory_path() / "troupe-tls-XXXXXX").string();
    at = ::mkdtemp(form.data());
  }
  ~files() { std::filesystem::remove_all(at); }

  std::string write(const std::string& name, std::string_view bytes) const {
    auto path = at / name;
    std::ofstream{path, std::ios::binary} << bytes;
    return path.string();
  }
};

} // namespace troupe::tls
