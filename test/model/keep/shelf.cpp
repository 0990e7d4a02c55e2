#include "shelf.hpp"

#include <algorithm>
#include <cstring>

#include "fields.hpp"

namespace troupe::model {

namespace {

constexpr std::size_t letters_max = 12;

keep::place place_of(std::string_view letters) {
  std::uint32_t words[3] = {};
  std::memcpy(words, letters.data(), std::min(letters.size(), letters_max));
  return {words[0], words[1], static_cast<std::uint32_t>(letters.size()),
          words[2]};
}

std::string letters_of(const keep::place& at) {
  std::uint32_t words[3] = {at.file, at.offset, at.checksum};
  std::string out(at.bytes, '?');
  std::memcpy(out.data(), words, std::min(out.size(), letters_max));
  return out;
}

} // namespace

void shelf::write(std::string_view rows) {
  while (auto row = keep::take_row(rows))
    book_.add(*row, place_of(row->body));
}

keep::outline shelf::names() const {
  auto* chain = book_.find(the_key);
  return chain ? chain->names : keep::outline{};
}

std::string shelf::saved() const {
  std::string out;
  if (auto* chain = book_.find(the_key))
    for (auto& piece : chain->state.pieces)
      out += letters_of(piece);
  return out;
}

std::string shelf::events() const {
  auto out = saved();
  if (auto* chain = book_.find(the_key))
    for (auto& row : chain->rows)
      out += letters_of(row);
  return out;
}

std::uint32_t shelf::last_events() const {
  auto* chain = book_.find(the_key);
  if (!chain)
    return 0;
  auto& all = chain->rows;
  auto began = std::find_if(all.rbegin(), all.rend(),
                            [](auto& one) { return one.bytes == 0; });
  return static_cast<std::uint32_t>(began - all.rbegin());
}

std::string shelf::behind(const std::vector<keep::row_name>& has,
                          std::uint64_t upto) const {
  using keep::row;
  std::string out;
  auto* chain = book_.find(the_key);
  if (!chain)
    return out;
  auto& names = chain->names;
  auto begin = names.state_number();
  auto common = names.common(has);
  if (common == 0 && begin > 0) {
    auto state = saved();
    row piece{row::kind::anew, the_key, names.epoch_of(begin), begin};
    piece.total = state.size();
    piece.body = state;
    keep::write(piece, out);
    common = begin;
  } else if (!has.empty() && has.back().number > common) {
    keep::write({row::kind::cut, the_key, names.last().epoch, common + 1}, out);
  }
  for (auto n = common + 1; n <= std::min(upto, names.last().number); ++n) {
    auto letter = letters_of(chain->rows[n - begin - 1]);
    row one{row::kind::events, the_key, names.epoch_of(n), n};
    one.before = names.epoch_of(n - 1);
    one.body = letter;
    keep::write(one, out);
  }
  return out;
}

std::string shelf::cleaned() const {
  using keep::row;
  std::string out;
  auto* chain = book_.find(the_key);
  auto upto = chain ? chain->names.kept() : 0;
  if (!chain || upto <= chain->names.state_number())
    return out;
  auto state = saved();
  for (auto n = chain->names.state_number(); n < upto; ++n)
    state += letters_of(chain->rows[n - chain->names.state_number()]);
  row piece{row::kind::state, the_key, chain->names.epoch_of(upto), upto};
  piece.total = state.size();
  piece.body = state;
  keep::write(piece, out);
  return out;
}

void shelf::add_to(digester& d) const {
  auto* chain = book_.find(the_key);
  d.add(chain != nullptr);
  if (!chain)
    return;
  add(d, chain->names);
  d.add(std::string_view{saved()}, chain->rows.size());
  for (auto& row : chain->rows)
    d.add(std::string_view{letters_of(row)});
}

} // namespace troupe::model
