// The caller's side of one page of a scrub. It asks the entities that the page
// quotes whether they have a state.
#include <memory>

#include <troupe/cluster/entity/caller/procedure.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/format/entity_list.hpp>
#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

namespace {

class scrub_procedure : public std::enable_shared_from_this<scrub_procedure> {
public:
  explicit scrub_procedure(node_port& port) : port_(port) {}

  void start(const std::string& request) {
    if (!request_.ParseFromString(request))
      return port_.finish(
          {errc::malformed_message, {}, "the request is malformed"});
    if (request_.from().empty())
      return scrub();
    ask(list_quoted_type, [this](const outcome& result) {
      if (!quoted_.ParseFromString(std::string{result.bytes}))
        return port_.finish(
            {errc::malformed_message, {}, "a page is malformed"});
      request_.set_until(quoted_.until());
      each_in_list(quoted_.entities(),
                   [this](auto region, auto key) { check(region, key); });
      arrive();
    });
  }

private:
  // The calls bypass the port, which would repeat them during a split, and end
  // the procedure after any other error.
  void ask(std::string_view type, completion done) {
    auto node = port_.environment();
    node->submit(
        {.kind = item_kind::control,
         .region = port_.region(),
         .type = type,
         .payload = request_.SerializeAsString(),
         .partition = request_.partition(),
         .done =
             [this, node, done = std::move(done)](const outcome& result) {
               result.code == errc::none ? done(result) : port_.finish(result);
             }},
        1);
  }

  void check(std::string_view region, std::string_view key) {
    auto node = port_.environment();
    auto digest = entity_digest(region, key);
    if (node->is_deleted(region))
      return request_.add_erased(digest);
    if (auto layout = node->layout_of(region);
        layout.base == 0 || !node->owner_of(region, layout.partition_for(key)))
      return request_.add_unchecked(digest);
    ++open_;
    node->submit(
        {.kind = item_kind::control,
         .region = region, // lives as long as the completion
         .key = std::string{key},
         .type = has_state_type,
         .timeout = timeout_default / 3,
         .done =
             [self = shared_from_this(), node, digest](const outcome& result) {
               if (result.code != errc::none)
                 self->request_.add_unchecked(digest);
               else if (result.bytes.empty())
                 self->request_.add_erased(digest);
               self->arrive();
             }},
        1);
  }

  void arrive() {
    if (--open_ == 0)
      scrub();
  }

  void scrub() {
    ask(scrub_type, [this](const outcome& result) { port_.finish(result); });
  }

  node_port& port_;
  proto::ScrubReplies request_;
  proto::QuotedEntities quoted_;
  std::size_t open_ = 1;
};

} // namespace

std::shared_ptr<void> start_scrub(procedure_port& port,
                                  std::string_view request) {
  auto scrub = std::make_shared<scrub_procedure>(node_port::of(port));
  scrub->start(std::string{request});
  return scrub;
}

} // namespace troupe::entities
