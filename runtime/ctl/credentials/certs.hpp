#pragma once

#include <troupe/runtime/ctl/client/session.hpp>

#include <CLI/CLI.hpp>

namespace troupe::ctl {

/// certs make and certs show.
void add_certs_commands(CLI::App& app, session& with);

/// What `certs make` is told.
struct certs_wanted {
  std::string directory;
  std::vector<std::string> nodes; // NAME, or NAME=HOST,HOST
  std::vector<std::string> clients;
};

/// Makes what is missing in the directory, and says what it did.
void make_certs(const certs_wanted& what, session& with);

/// What `certs show` is told.
struct certs_asked {
  std::string what; // a file, or HOST:PORT
  std::string ca;
  std::string key;
  std::string host;
};

/// Shows a chain of certificates, and what a node would object to. False: there
/// is something.
bool show_certs(const certs_asked& what, session& with);

} // namespace troupe::ctl
