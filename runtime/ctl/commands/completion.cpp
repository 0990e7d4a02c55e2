// Shell completion. The scripts call troupectl for the candidates, so they
// never fall behind its commands.
#include <cstdio>
#include <map>
#include <set>
#include <utility>

#include <troupe/runtime/ctl/commands/commands.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>

namespace troupe::ctl {

namespace {

const std::map<std::string, std::string> completion_scripts{
    {"bash", R"sh(_troupectl() {
  local line=${COMP_LINE:0:COMP_POINT} words
  read -ra words <<<"$line" # COMP_WORDS would split host:port
  [[ $line == *[[:space:]] ]] && words+=("")
  mapfile -t COMPREPLY < <("${words[0]}" __complete "${words[@]:1}" 2>/dev/null)
}
complete -o default -F _troupectl 'troupectl'
)sh"},
    {"zsh", R"sh(#compdef troupectl
_troupectl() {
  local -a found=(${(f)"$($words[1] __complete "${(@)words[2,CURRENT]}" 2>/dev/null)"})
  compadd -a found || _files
}
if [[ $funcstack[1] == _troupectl ]]; then
  _troupectl
else
  compdef _troupectl 'troupectl'
fi
)sh"},
    {"fish", R"sh(function __troupectl_candidates
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    $words[1] __complete $words[2..] "$current" 2>/dev/null
end
complete -c troupectl -f -n '__troupectl_candidates | string length -q' -a '(__troupectl_candidates)'
)sh"}};

bool takes_value(const CLI::App* command, const std::string& word) {
  for (; command && word.starts_with('-'); command = command->get_parent())
    if (auto* option = command->get_option_no_throw(word))
      return option->get_items_expected_max() > 0;
  return false;
}

std::set<std::string> option_names(const CLI::App* command) {
  std::set<std::string> names;
  for (; command; command = command->get_parent())
    for (auto* option : command->get_options())
      if (!option->get_group().empty())
        for (auto& name : option->get_lnames())
          names.insert("--" + name);
  return names;
}

} // namespace

void print_completions(const CLI::App& app, std::vector<std::string> words) {
  auto current = words.back();
  words.pop_back();
  const auto* command = &app;
  bool is_value = false;
  for (auto& word : words) {
    if (std::exchange(is_value, false))
      continue;
    is_value = takes_value(command, word);
    for (auto* next : command->get_subcommands({}))
      if (next->get_name() == word)
        command = next;
  }
  std::set<std::string> names;
  if (current.starts_with('-'))
    names = option_names(command);
  for (auto* next : command->get_subcommands({}))
    names.insert(next->get_name());
  for (auto& name : names)
    if (!is_value && name.starts_with(current))
      std::puts(name.c_str());
}

void add_completion(CLI::App& app) {
  auto* command =
      add_command(app, "completion", "Print a shell completion script",
                  "troupectl completion bash > troupectl.bash");
  auto shell = std::make_shared<std::string>();
  command->add_option("shell", *shell, "bash, zsh or fish")->required();
  command->callback([shell] {
    auto found = completion_scripts.find(*shell);
    if (found == completion_scripts.end())
      throw failure{exit_code::usage,
                    "there is no completion for '" + *shell + "'",
                    "use bash, zsh or fish"};
    std::fputs(found->second.c_str(), stdout);
  });
}

} // namespace troupe::ctl
