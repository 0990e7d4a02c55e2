#pragma once

#include <troupe/runtime/ctl/client/session.hpp>

#include <CLI/CLI.hpp>

namespace troupe::ctl {

// Each adds its commands to the command line. They run while it is parsed, and
// throw `failure`.

/// status, nodes, regions, partitions, events, watch
void add_queries(CLI::App& app, session& with);

/// settings, reload
void add_settings(CLI::App& app, session& with);

/// config
void add_config_commands(CLI::App& app, session& with);

/// manual
void add_manual(CLI::App& app);

/// completion
void add_completion(CLI::App& app);
/// Prints the commands or options that could replace the last word.
void print_completions(const CLI::App& app, std::vector<std::string> words);

/// top
void add_top(CLI::App& app, session& with);

/// health
void add_health(CLI::App& app, session& with);

/// ping, send
void add_messages(CLI::App& app, session& with);

/// subscribe, subscribers
void add_subscriptions(CLI::App& app, session& with);

/// describe
void add_describe(CLI::App& app, session& with);

/// retry
void add_retry(CLI::App& app, session& with);

/// suspend, resume
void add_suspend_commands(CLI::App& app, session& with);

/// plan, rebalance, move, drain, undrain, restart, remove, forget, upgrade
void add_cluster_commands(CLI::App& app, session& with);

/// feeds, feed
void add_feed_commands(CLI::App& app, session& with);

/// entities, entity
void add_entity_commands(CLI::App& app, session& with);

/// find, entries
void add_find_commands(CLI::App& app, session& with);

/// views, migrate
void add_view_commands(CLI::App& app, session& with);

/// pending
void add_pending(CLI::App& app, session& with);

/// export, import
void add_export_commands(CLI::App& app, session& with);
void add_import_command(CLI::App& app, session& with);

/// backup, compact
void add_backup_commands(CLI::App& app, session& with);

/// token
void add_token(CLI::App& app, session& with);

/// region
void add_region_commands(CLI::App& app, session& with);

/// A command with an example in its help.
CLI::App* add_command(CLI::App& app, const std::string& name,
                      const std::string& what, const std::string& example);

/// For options that are numbers from 1 on: what is wrong with this one.
std::string not_zero(const std::string& number);

} // namespace troupe::ctl
