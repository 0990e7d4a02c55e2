#include <troupe/actors/plane/node/once_table.hpp>

#include <algorithm>
#include <new>
#include <vector>

#include <boost/intrusive/unordered_set.hpp>

#include <troupe/cluster/map/partitioning.hpp>
#include <troupe/cluster/varint.hpp>

namespace troupe {

namespace intrusive = boost::intrusive;

/// One allocation. The bytes of the name and of the reply follow the header.
struct once_record : intrusive::unordered_set_base_hook<
                         intrusive::link_mode<intrusive::normal_link>> {
  std::uint32_t expires_s;
  std::uint32_t name_bytes;
  std::uint32_t reply_bytes;

  char* text() { return reinterpret_cast<char*>(&reply_bytes + 1); }
  const char* text() const { return const_cast<once_record*>(this)->text(); }
  std::string_view name() const { return {text(), name_bytes}; }
  std::string_view reply() const { return {text() + name_bytes, reply_bytes}; }
  boot_time expires() const { return std::chrono::seconds{expires_s}; }

  static std::size_t bytes_for(std::size_t text_bytes) {
    return std::max(sizeof(once_record), 20 + text_bytes);
  }
  /// With the allocator's header and rounding, and a bucket of the index.
  std::size_t memory() const {
    return (bytes_for(name_bytes + reply_bytes) + 8 + 15) / 16 * 16 + 8;
  }
};

struct name_of_record {
  using type = std::string_view;
  type operator()(const once_record& x) const { return x.name(); }
};

using once_index =
    intrusive::unordered_set<once_record,
                             intrusive::key_of_value<name_of_record>,
                             intrusive::hash<std::hash<std::string_view>>,
                             intrusive::power_2_buckets<true>>;

struct once_table::records {
  once_memory& memory;
  const std::uint64_t salt;
  std::vector<std::string> texts{}; // type names, and the heads of replies
  std::vector<once_index::bucket_type> buckets =
      std::vector<once_index::bucket_type>(4);
  once_index index{{buckets.data(), buckets.size()}};

  std::size_t number_of(std::string_view text) const {
    return std::ranges::find(texts, text) - texts.begin();
  }
  std::size_t intern(std::string_view text) {
    auto number = number_of(text);
    if (number == texts.size())
      texts.emplace_back(text);
    return number;
  }

  std::string encode(const name& what) const {
    std::string out;
    put_varint(number_of(what.type), out);
    put_varint(what.key.size(), out);
    return out.append(what.key).append(what.id);
  }
  std::string_view take_interned(std::string_view& bytes) const {
    std::uint64_t number = 0;
    take_varint(bytes, number);
    return texts[number];
  }
  name name_in(const once_record& x) const {
    name out{.type = {}, .key = {}, .id = x.name()};
    out.type = take_interned(out.id);
    take_text(out.id, out.key);
    return out;
  }
  reply reply_in(const once_record& x) const {
    reply out{.head = {}, .body = x.reply()};
    out.head = take_interned(out.body);
    return out;
  }

  shared_limit::user user_of(std::string_view key) const {
    return {hash_of(key) ^ salt};
  }
  void free(once_record* x) {
    memory.bytes -= x->memory();
    memory.keys.remove(user_of(name_in(*x).key), x->memory());
    ::operator delete(x);
  }
  auto disposer() {
    return [this](once_record* x) { free(x); };
  }
  void fit_buckets() {
    if (index.size() <= buckets.size() && index.size() >= buckets.size() / 8)
      return;
    std::vector<once_index::bucket_type> next(
        std::max<std::size_t>(4, std::bit_ceil(index.size())));
    index.rehash({next.data(), next.size()});
    buckets.swap(next);
  }
};

once_table::once_table(once_memory& memory, std::string_view region)
    : records_(new records{memory, hash_of(region) * 3}) {
}

once_table::~once_table() {
  records_->index.clear_and_dispose(records_->disposer());
}

bool once_table::has_room(std::string_view key, std::uint64_t bytes_max) const {
  auto& memory = records_->memory;
  return memory.keys.admits(records_->user_of(key),
                            bytes_max
                                - std::min(bytes_max, memory.bytes.load()));
}

void once_table::put(const name& what, const reply& answer, boot_time expires) {
  auto& all = *records_;
  all.intern(what.type);
  auto text = all.encode(what);
  all.index.erase_and_dispose(text, all.disposer());
  auto name_bytes = text.size();
  put_varint(all.intern(answer.head), text);
  text += answer.body;
  auto* added = new (::operator new(once_record::bytes_for(text.size())))
      once_record{{},
                  static_cast<std::uint32_t>(
                      std::chrono::ceil<std::chrono::seconds>(expires).count()),
                  static_cast<std::uint32_t>(name_bytes),
                  static_cast<std::uint32_t>(text.size() - name_bytes)};
  text.copy(added->text(), text.size());
  all.index.insert(*added);
  all.memory.bytes += added->memory();
  all.memory.keys.add(all.user_of(what.key), added->memory());
  all.fit_buckets();
}

void once_table::erase(const name& what) {
  records_->index.erase_and_dispose(records_->encode(what),
                                    records_->disposer());
}

std::optional<std::string> once_table::find(const name& what,
                                            boot_time now) const {
  auto found = records_->index.find(records_->encode(what));
  if (found == records_->index.end() || found->expires() <= now)
    return std::nullopt;
  auto [head, body] = records_->reply_in(*found);
  return std::string{head}.append(body);
}

void once_table::expire(boot_time now) {
  auto& index = records_->index;
  for (auto next = index.begin(); next != index.end();)
    if (auto one = next++; one->expires() <= now)
      index.erase_and_dispose(one, records_->disposer());
  records_->fit_buckets();
}

void once_table::each(boot_time now,
                      const std::function<void(const name&, const reply&,
                                               boot_time)>& visit) const {
  for (auto& one : records_->index)
    if (one.expires() > now)
      visit(records_->name_in(one), records_->reply_in(one), one.expires());
}

std::size_t once_table::size() const {
  return records_->index.size();
}

} // namespace troupe
