// Writes troupectl(1) from the definitions of the commands.
#include <cstdio>

#include <troupe/runtime/ctl/commands/commands.hpp>

namespace troupe::ctl {

namespace {

std::string roff_text(std::string_view text) {
  std::string out = "\\&"; // no line may begin with a control character
  for (char c : text)
    out += c == '\\'   ? "\\e"
           : c == '-'  ? "\\-"
           : c == '\'' ? "\\(aq"
           : c == '"'  ? "\\(dq"
           : c == '\n' ? "\n\\&"
                       : std::string{c};
  return out + '\n';
}

std::string roff_verbatim(std::string_view text) {
  return ".PP\n.nf\n" + roff_text(text) + ".fi\n";
}

std::string roff_options(const CLI::App& command) {
  std::string out;
  for (auto* option : command.get_options()) {
    if (option->get_group().empty()
        || (command.get_parent() && option == command.get_help_ptr()))
      continue;
    auto name = option->get_positional() ? option->get_name(true)
                                         : option->get_name(false, true);
    if (!option->get_positional() && option->get_items_expected_max() > 0)
      name += " VALUE";
    auto text = option->get_description();
    if (option->get_required())
      text += " (required)";
    if (auto value = option->get_default_str(); !value.empty())
      text += " (default: " + value + ')';
    if (auto variable = option->get_envname(); !variable.empty())
      text += " (environment: " + variable + ')';
    out += ".TP\n.B " + roff_text(name) + roff_text(text);
  }
  return out;
}

std::string roff_commands(const CLI::App& parent, const std::string& prefix) {
  std::string out;
  for (auto* command : parent.get_subcommands({})) {
    auto name = prefix + ' ' + command->get_name();
    out += ".SS " + roff_text(name) + roff_text(command->get_description())
           + roff_options(*command);
    auto footer = command->get_footer();
    if (auto example = footer.find("Example:"); example != footer.npos)
      out += roff_verbatim(footer.substr(example));
    out += roff_commands(*command, name);
  }
  return out;
}

std::string manual_page(const CLI::App& app) {
  return ".TH TROUPECTL 1 \"\" \"troupe " TROUPE_VERSION "\"\n"
         ".nh\n.ad l\n"
         ".SH NAME\ntroupectl \\- inspect and manage a troupe cluster\n"
         ".SH SYNOPSIS\n.B troupectl\n[OPTIONS] COMMAND [ARGUMENTS]\n"
         ".SH DESCRIPTION\n"
         "This tool uses the HTTP interface of any node of a troupe cluster.\n"
         + roff_verbatim(app.get_footer()) + ".SH OPTIONS\n" + roff_options(app)
         + ".SH COMMANDS\n" + roff_commands(app, "troupectl");
}

} // namespace

void add_manual(CLI::App& app) {
  add_command(app, "manual", "Print the manual page in roff format",
              "troupectl manual | man -l -")
      ->callback([&app] { std::fputs(manual_page(app).c_str(), stdout); });
}

} // namespace troupe::ctl
