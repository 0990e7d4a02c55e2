#include <troupe/runtime/ctl/store/aws_profiles.hpp>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <format>
#include <fstream>
#include <sstream>
#include <vector>

#include <boost/algorithm/string.hpp>
#include <boost/property_tree/ini_parser.hpp>
#include <boost/tokenizer.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>

namespace troupe::ctl {

namespace {

[[noreturn]] void refuse_line(const std::string& path, std::size_t line) {
  throw failure{exit_code::refused,
                "cannot read " + path + ", line " + std::to_string(line),
                "the file must be UTF-8, and have each [section] once, with "
                "each name = value once"};
}

/// Turns the dialect of the AWS CLI into plain INI. It has names in any case,
/// a colon in place of `=`, and indented lines that belong to the one before.
class plain_ini {
public:
  /// False if the line belongs to no section.
  bool add(const std::string& line) {
    ++line_;
    auto content = boost::trim_copy(line);
    auto indent = line.find_first_not_of(" \t");
    if (content.empty() || content[0] == '#' || content[0] == ';')
      return true;
    bool is_nested = !outer_.empty() && indent > outer_indent_;
    if (!is_nested && content[0] == '[') {
      outer_.clear();
      put(content);
      put("- = -"); // Boost drops an empty section
      return true;
    }
    if (is_nested && has_outer_value_) { // it continues that value
      text.seekp(-1, std::ios::end) << ' ' << content << '\n';
      return true;
    }
    auto end = content.find_first_of(is_nested ? "=" : "=:");
    if (end == content.npos || source_lines.empty())
      return false;
    auto name = boost::to_lower_copy(boost::trim_copy(content.substr(0, end)));
    put((is_nested ? outer_ + '.' : "") + name + '=' + content.substr(end + 1));
    if (!is_nested) {
      outer_ = name;
      outer_indent_ = indent;
      has_outer_value_ = end + 1 < content.size();
    }
    return true;
  }
  std::size_t line() const { return line_; }

  std::stringstream text;
  std::vector<std::size_t> source_lines; // of each line of the text

private:
  void put(const std::string& line) {
    text << line << '\n';
    source_lines.push_back(line_);
  }

  std::size_t line_ = 0;
  std::string outer_;
  std::size_t outer_indent_ = 0;
  bool has_outer_value_ = false;
};

std::vector<std::string> words_of(const std::string& text) try {
  std::vector<std::string> words;
  for (auto& word : boost::tokenizer<boost::escaped_list_separator<char>>{
           text, boost::escaped_list_separator<char>{"\\", " \t", "'\""}})
    if (!word.empty())
      words.push_back(word);
  return words;
} catch (const boost::escaped_list_error&) {
  return {};
}

} // namespace

std::map<std::string, aws_section> read_aws_file(const std::string& path) {
  if (std::error_code ignored; !std::filesystem::exists(path, ignored))
    return {};
  std::ifstream file{path, std::ios::binary};
  if (!file)
    throw failure{exit_code::refused,
                  "cannot read " + path + ": " + std::strerror(errno)};
  auto bytes = (std::ostringstream{} << file.rdbuf()).str();
  auto text = as_text(bytes);
  if (!text)
    throw failure{exit_code::refused,
                  std::format("{}:{} {}", path, text.error(), is_not_utf8),
                  save_as_utf8};
  std::string all{*text};
  boost::replace_all(all, "\r\n", "\n");
  std::ranges::replace(all, '\r', '\n');
  plain_ini plain;
  std::istringstream lines{all};
  for (std::string line; std::getline(lines, line);)
    if (!plain.add(line))
      refuse_line(path, plain.line());
  boost::property_tree::ptree tree;
  try {
    read_ini(plain.text, tree);
  } catch (const boost::property_tree::ini_parser_error& error) {
    refuse_line(path, plain.source_lines.at(error.line() - 1));
  }
  std::map<std::string, aws_section> sections;
  for (auto& [title, section] : tree)
    for (auto& [name, value] : section)
      sections[title][name] = value.data();
  if (auto common = sections.extract("DEFAULT"))
    for (auto& [title, section] : sections)
      section.insert(common.mapped().begin(), common.mapped().end());
  return sections;
}

const aws_section*
find_aws_section(const std::map<std::string, aws_section>& file,
                 const std::string& kind, const std::string& name) {
  for (auto& [title, section] : file)
    if (words_of(title) == std::vector{kind, name})
      return &section;
  return nullptr;
}

} // namespace troupe::ctl
