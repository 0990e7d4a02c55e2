#include <troupe/actors/caller/partition_requester.hpp>

#include <utility>

#include <troupe/actors/error.hpp>

namespace troupe {

// Only a safeguard: the loss of an owner is reported as an error.
static constexpr std::chrono::seconds request_timeout{10};

void complete_with_bytes(caf::type_erased_tuple& reply,
                         const calls::completion& done) {
  if (reply.match_elements<std::string>())
    return done({errc::none, {}, reply.get_as<std::string>(0)});
  if (!reply.match_elements<caf::error>())
    return done({errc::outcome_unknown, {}, "the region has no entities"});
  auto& error = reply.get_as<caf::error>(0);
  auto code = code_of(error);
  done({code == errc::none ? errc::outcome_unknown : code, {}, text_of(error)});
}

partition_requester::partition_requester(data_plane& plane)
    : plane_(plane), open_(plane, complete_with_bytes) {
}

void partition_requester::request(std::string_view region,
                                  partition_id partition,
                                  entities::request_kind kind,
                                  std::string bytes, calls::completion done) {
  auto now = plane_.now();
  auto [sender, id] = open_.add(now + request_timeout, std::move(done));
  auto* to = plane_.find(region);
  auto code = !sender                       ? errc::stopping
              : !to || to->deleted          ? errc::unknown_region
              : partition >= to->partitions ? errc::partition_out_of_range
                                            : errc::none;
  if (code == errc::none)
    code = plane_.sender().accept_at(
        *to, partition,
        caf::make_mailbox_element(std::move(sender), id, {}, std::string{},
                                  static_cast<std::uint8_t>(kind),
                                  std::move(bytes)),
        loop().context(), {.began = now}, overload::is_kept);
  if (code != errc::none)
    open_.fail(id, {code, "partition " + std::to_string(partition), {}});
}

} // namespace troupe
