#pragma once

#include <troupe/runtime/ctl/client/client.hpp>
#include <troupe/runtime/ctl/output/show.hpp>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::ctl {

/// What all commands share: the options before them, the connection, and where
/// they write.
class session {
public:
  using milliseconds = std::chrono::milliseconds;

  // Options; times in seconds.
  std::string addr = "127.0.0.1:8101";
  bool as_json = false;
  std::optional<double> timeout;

  /// For one request.
  milliseconds request_timeout() const;

  /// For what goes on after its request.
  milliseconds wait_timeout() const;

  client& node();

  /// A session with the same options and its own connection, for another
  /// thread.
  session fork();

  /// The addresses to try for a node that advertises this one. Without TLS, a
  /// token goes only to addresses that the user has given.
  std::vector<address> ways_to(const std::string& advertised) const;

  json get(std::string_view target);

  /// The answer as it came, for `record`.
  std::string get_text(std::string_view target);

  std::string post_text(std::string_view target, std::string_view body = {},
                        effect changes = effect::some);

  /// Writes the JSON as it came, or what `show` makes of it.
  template <class Show>
  void record(const std::string& text, Show show) {
    if (as_json)
      write_line(text);
    else {
      auto answer = parse(text);
      warn_of_age(answer);
      write(show(answer));
    }
  }

  /// A node that hears no majority shows what it knew before.
  static void warn_of_age(const json& view);

  /// News about what is waited for; nothing with --json.
  void progress(const std::string& line);

  void write(std::string_view text);

  /// With exactly one end of line.
  void write_line(std::string_view text);

  /// Standard output is a terminal, and nobody asked for none.
  bool colours() const;

  /// Throws `failure` when a node's answer is no JSON.
  json parse(std::string_view text);

private:
  std::unique_ptr<client> client_;
};

} // namespace troupe::ctl
