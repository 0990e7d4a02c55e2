#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <spdlog/logger.h>

namespace troupe {

/// Where the nodes of this process write their log: spdlog's logger "troupe".
/// It writes warnings and worse to standard error, unless the program has
/// registered one of its own under that name, or asks for more by
/// `node_options::log`.
///
/// Nobody waits for who reads standard error: see line_output. Lines that find
/// no room or no reader are dropped, and the next one says how many.
///
/// Threads: any.
spdlog::logger& logger();

/// For a node of a cluster, which has more to tell: from `info` on, unless the
/// program has a logger or a level of its own.
void tell_of_cluster();

/// Applies `node_options::log_format`, unless it is empty. A logger that the
/// program has registered keeps its own format.
void set_log_format(const std::string& format);
/// Safe in a signal handler.
bool logs_json();

/// In JSON, the prefix "NAME: " of a message becomes the field `node`.
void add_log_node(const std::string& name);

/// Whether `node_options::log` may say so: debug, info, warn, error or off.
bool is_log_level(const std::string& text);

/// A line among those of the log, whatever its level is: for what a program
/// itself has to say.
void print_line(std::string_view text,
                spdlog::level::level_enum level = spdlog::level::info);

/// Lines of both that were dropped.
std::uint64_t dropped_lines();

/// What else a library or the system would do to a process for the sake of a
/// message: a write without a reader raises SIGPIPE, which is caught if it
/// would end the process, and protobuf's messages go into the log. Neither if
/// the program has seen to it itself. No file takes the place of a standard
/// error that is closed.
void keep_messages_harmless();

} // namespace troupe
