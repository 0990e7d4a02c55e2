#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/format/pending_report.hpp>
#include <troupe/cluster/entity/format/view_definitions.hpp>

namespace troupe::entities {

namespace {

/// Sends a ViewCommand to all partitions at once, and adds up their reports.
/// A trial precedes a change, so that a refusal means that nothing has changed.
class view_procedure {
public:
  explicit view_procedure(node_port& port) : port_(port) {}

  void start(const std::string& request) try {
    if (!command_.ParseFromString(request))
      throw std::invalid_argument{"the command is malformed"};
    if (changes())
      check_view_name(command_.view().name());
    if (command_.view().payload().size() > migration_bytes_max)
      throw std::invalid_argument{
          "the message of a migration may have at most 4 KiB"};
    command_.set_is_trial(changes());
    await_layout(port_, [this](key_layout) { ask_all(); });
  } catch (const std::invalid_argument& error) {
    port_.finish({errc::malformed_message, {}, error.what()});
  }

private:
  bool changes() const {
    return command_.action() != command_.ACTION_UNSPECIFIED;
  }

  bool is_for_mirror() const {
    return command_.action() >= command_.ACTION_SKIP;
  }

  // Its reload could never end.
  bool rebuilds_partial_mirror() const {
    return command_.action() == command_.ACTION_REBUILD
           && std::ranges::any_of(sum_.views(), [this](auto& one) {
                return one.kind() == proto::ViewDefinition::KIND_MIRROR
                       && one.complete() + one.building() + sum_.missed_size()
                              < sum_.partitions();
              });
  }

  void ask_all() {
    auto layout = port_.layout();
    open_ = layout.count;
    sum_.Clear();
    for (partition_id p = 0; p < layout.count; ++p)
      ask(p, layout.modulus_of(p));
  }

  void ask(partition_id partition, std::uint32_t modulus) {
    command_.set_modulus(modulus);
    port_.start({.kind = item_kind::control,
                 .region = port_.region(),
                 .type = is_for_mirror() ? change_mirror_type
                         : changes()     ? change_views_type
                                         : read_views_type,
                 .payload = command_.SerializeAsString(),
                 .partition = partition,
                 .done = std::bind_front(&view_procedure::add, this, partition,
                                         modulus),
                 .is_optional = true});
  }

  void add(partition_id partition, std::uint32_t modulus,
           const outcome& result) {
    proto::ViewReport part;
    if (result.code != errc::none
        || !part.ParseFromString(std::string{result.bytes})) {
      sum_.add_missed(partition);
      part.set_partitions(1);
    } else if (part.is_split()) {
      ++open_;
      ask(partition, 2 * modulus);
      return ask(partition + modulus, 2 * modulus);
    }
    add_report(sum_, part);
    if (--open_ > 0)
      return;
    if (command_.is_trial() && rebuilds_partial_mirror())
      return port_.finish(
          {errc::conflict,
           {},
           "some partitions lack this mirror: declare it on every host first"});
    if (command_.is_trial()) {
      command_.clear_is_trial();
      return ask_all();
    }
    bool is_known = std::ranges::any_of(sum_.views(), [this](auto& one) {
      return !is_for_mirror()
             || one.kind() == proto::ViewDefinition::KIND_MIRROR;
    });
    if (changes() && !is_known && sum_.missed().empty())
      return port_.finish({errc::conflict,
                           {},
                           std::string{"the region has no "}
                               + (is_for_mirror() ? "mirror" : "view")
                               + " named '" + command_.view().name() + "'"});
    port_.finish({errc::none, {}, sum_.SerializeAsString()});
  }

  node_port& port_;
  proto::ViewCommand command_;
  proto::ViewReport sum_;
  std::size_t open_ = 0;
};

} // namespace

std::shared_ptr<void> start_view_command(procedure_port& port,
                                         std::string_view request) {
  auto run = std::make_shared<view_procedure>(node_port::of(port));
  run->start(std::string{request});
  return run;
}

call migration_call(std::string_view region, std::string_view name,
                    std::string_view type, std::string payload) {
  proto::ViewCommand command;
  command.set_action(command.ACTION_MIGRATE);
  auto& view = *command.mutable_view();
  view.set_kind(view.KIND_MIGRATION);
  view.mutable_name()->assign(name);
  view.mutable_type()->assign(type);
  view.set_payload(std::move(payload));
  return {.kind = item_kind::control,
          .region = region,
          .type = change_views_type,
          .payload = command.SerializeAsString(),
          .procedure = start_view_command};
}

} // namespace troupe::entities
