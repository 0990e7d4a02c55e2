#include <troupe/actors/payload/handle_codec.hpp>

#include <map>
#include <mutex>
#include <vector>

namespace troupe {

namespace {

struct codec_list {
  std::mutex mutex;
  std::multimap<const caf::actor_system*, std::weak_ptr<handle_codec>> all;

  static codec_list& get() {
    static auto& list = *new codec_list; // threads may outlive `main`
    return list;
  }
};

} // namespace

void handle_codec::add(const caf::actor_system& system,
                       const std::shared_ptr<handle_codec>& codec) {
  auto& list = codec_list::get();
  std::lock_guard guard{list.mutex};
  std::erase_if(list.all, [](auto& one) { return one.second.expired(); });
  list.all.emplace(&system, codec);
}

caf::strong_actor_ptr handle_codec::decode_in(const caf::actor_system& system,
                                              const Address& address) {
  std::vector<std::shared_ptr<handle_codec>> codecs;
  auto& list = codec_list::get();
  std::unique_lock guard{list.mutex};
  for (auto [one, end] = list.all.equal_range(&system); one != end; ++one)
    codecs.push_back(one->second.lock());
  guard.unlock();
  for (auto& codec : codecs)
    if (auto actor = codec ? codec->decode(address) : nullptr)
      return actor;
  return nullptr;
}

} // namespace troupe
