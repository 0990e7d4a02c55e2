#include <troupe/nats/client.hpp>

#include <algorithm>
#include <mutex>
#include <utility>

#include <troupe/actors/feed/feed_reader.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/actors/plain_actor.hpp>
#include <troupe/cluster/map/reader_region.hpp>
#include <troupe/nats/connection.hpp>
#include <troupe/nats/jet_outlet.hpp>
#include <troupe/nats/jet_source.hpp>
#include <troupe/nats/key_bucket.hpp>
#include <troupe/nats/queue_reader.hpp>
#include <troupe/runtime/logger.hpp>

namespace troupe::nats {

client::client(client_options options)
    : connection_(std::make_shared<connection>(std::move(options))) {
}

client::~client() {
  using namespace std::chrono;
  auto until = steady_clock::now() + seconds{5};
  for (auto& one : publishers_) {
    one->flush(ceil<milliseconds>(until - steady_clock::now()));
    one->tell_of_rest();
  }
}

client::client(client&&) noexcept = default;

client& client::operator=(client&& other) noexcept {
  client next{std::move(other)}; // ends with what this one had
  std::swap(connection_, next.connection_);
  std::swap(publishers_, next.publishers_);
  return *this;
}

static failure check(const feed_options& what) {
  auto invalid = [](std::string detail, std::string hint) {
    return failure{errc::invalid_setting, std::move(detail), std::move(hint)};
  };
  if (what.stream.empty() && what.subject.empty())
    return invalid(
        "a feed needs a stream, or a subject for messages outside any stream",
        "name a stream that `nats stream ls` shows");
  if (what.stream.find_first_of(".*>/\\ \t\r\n") != std::string::npos)
    return invalid("'" + what.stream + "' is not a valid stream name",
                   "name one that `nats stream ls` shows");
  if (subject_pattern pattern{what.subject}; !pattern.problem().empty())
    return invalid("the subject '" + what.subject
                       + "' cannot be used: " + pattern.problem(),
                   "write it as \"orders.{{key}}\"");
  if (!what.type.empty() && !find_message_type(what.type))
    return invalid("this program has no protobuf type '" + what.type + "'",
                   "link the code that protoc generates from its schema, and "
                   "use its full name, such as \"order.Placed\"");
  if (what.replay && (what.stream.empty() || what.only_new))
    return invalid("only a stream that is read from its first message can be "
                   "replayed",
                   "name the stream, and leave out `only_new`");
  if (!what.failed.empty()) {
    subject_pattern to{what.failed};
    if (what.stream.empty() || !to.problem().empty() || to.has_key()
        || what.failed.find_first_of("*>") != std::string::npos)
      return invalid("failed messages cannot be sent to '" + what.failed + "'",
                     "name a single subject of another stream, and name the "
                     "feed's source stream");
    if (covers(subject_pattern{what.subject}.filter(), what.failed))
      return invalid("the feed would read its own failed messages from '"
                         + what.failed + "'",
                     "name a subject that the feed does not read");
  }
  if (what.tries == 0 || what.window_messages < 16
      || what.window_bytes < (1u << 20))
    return invalid("a feed needs at least 1 try, and a window of at least 16 "
                   "messages and 1 MiB",
                   "leave `tries` and the window as they are, or raise them");
  return {};
}

static failure empty_region() {
  return {errc::invalid_setting, "this troupe::region is empty",
          "pass the region returned by spawn_region"};
}

// The partition that this process runs alone; none: a cluster runs all.
static std::optional<partition_id> only_of(const region& what) {
  return caf::actor_cast<troupe::router*>(what.router())->only();
}

feed_source client::source_of(const region& to, feed_options options) const {
  auto only = only_of(to);
  subject_pattern pattern{options.subject, only};
  return {connection_, std::move(options), std::move(pattern), to.name(), only};
}

// The region whose partitions bring the messages.
std::string client::reader_of(const region& to,
                              const feed_options& options) const {
  if (!options.stream.empty())
    return feed::reader_region{to.name(), options.stream}.name();
  auto out = to.name() + ".queue." + source_of(to, options).pattern.filter();
  std::replace(out.begin(), out.end(), '*', '_');
  std::replace(out.begin(), out.end(), '>', '_');
  return out;
}

// Four partitions of a region hear what is published, on as many nodes.
failure client::feed_from_queue(node& by, const region& to,
                                feed_options options) {
  auto name = reader_of(to, options);
  auto from = source_of(to, std::move(options));
  // Its own: the library remembers only the last refusal of a connection.
  from.by = connection_->another(true);
  auto all = std::make_shared<queue_reader::lines>(std::move(from));
  by.spawn_region<queue_reader>(name, {.partitions = 4}, std::move(all),
                                to.router());
  return {};
}

failure client::feed(node& by, const region& to, feed_options options) {
  if (auto wrong = check(options))
    return wrong;
  if (!to.router())
    return empty_region();
  if (by.hosts(reader_of(to, options)))
    return {errc::conflict,
            "region '" + to.name() + "' has a feed of "
                + (options.stream.empty() ? "'" + options.subject + "'"
                                          : "stream '" + options.stream + "'")
                + " already",
            options.stream.empty()
                ? "call `feed` once for each subject"
                : "call `feed` once, with a subject that covers all, such as "
                  "\"*.{{key}}\""};
  if (options.stream.empty())
    return feed_from_queue(by, to, std::move(options));
  feed_setup setup;
  setup.region = to.name();
  setup.replays = options.replay;
  setup.numbered = subject_pattern{options.subject}.has_partition();
  setup.settings.only_new = options.only_new;
  setup.settings.tries = options.tries;
  setup.settings.messages = options.window_messages;
  setup.settings.bytes = options.window_bytes;
  setup.tell = [](const std::string& what) { logger().warn("{}", what); };
  auto name = options.stream;
  auto reader = reader_of(to, options);
  bool sets_aside = !options.failed.empty();
  auto source = std::make_shared<jet_source>(source_of(to, std::move(options)));
  setup.from = {name, [source](caf::actor_system&, std::uint64_t witness,
                               std::shared_ptr<stream_listener> out) {
                  return source->open(witness, std::move(out));
                }};
  if (sets_aside)
    setup.from.set_aside = [source](std::uint64_t number,
                                    const std::string& why, auto done) {
      source->set_aside(number, why, std::move(done));
    };
  by.spawn_region<feed_reader>(
      reader, {.partitions = 1, .durability = durability::replicated},
      std::move(setup));
  if (!by.hosts(reader))
    return {errc::invalid_setting,
            "the node has refused the feed's region '" + reader + "'",
            "call feed before the node starts, or give it a data directory"};
  return {};
}

std::shared_ptr<nats::publisher>
client::open_publisher(std::shared_ptr<outlet_tally> tally) {
  static std::mutex mutex; // a client moves, and this is rare
  std::lock_guard guard{mutex};
  std::erase_if(publishers_, [](auto& one) { // each has threads and a socket
    return one.use_count() == 1 && one->flush({}) == 0;
  });
  return publishers_.emplace_back(
      nats::publisher::make(connection_->another(false), std::move(tally)));
}

basic_result<caf::actor, failure> client::outlet(node& by,
                                                 outlet_options options) {
  if (auto why = letter_writer::problem_of(options))
    return why;
  auto to = open_publisher(outlet_tally::of(by, options.subject));
  auto kind =
      "nats:" + options.subject + (options.json ? " as JSON" : "")
      + (options.partitions > 0 ? " of " + std::to_string(options.partitions)
                                : "");
  auto made = caf::actor_cast<caf::actor>(make_plain_actor<jet_outlet>(
      by.system(), std::move(to), std::move(options)));
  outlet_tally::announce(by, kind, connection_.get(), made);
  return made;
}

basic_result<sender, failure> client::publisher(const outlet_options& options) {
  if (auto why = letter_writer::problem_of(options))
    return why;
  return sender{std::make_shared<letter_writer>(
      open_publisher(std::make_shared<outlet_tally>()), options)};
}

basic_result<stream_mirror, failure>
client::mirror(const outlet_options& options) {
  if (auto why = letter_writer::problem_of(options))
    return why;
  return stream_mirror{connection_,
                       std::make_shared<letter_writer>(nullptr, options)};
}

errc sender::send(const std::string& key,
                  const google::protobuf::Message& what) {
  outgoing_message content;
  if (auto why = write_payload(what, by_->options().json, content))
    return why.code;
  return by_->send(key, std::move(content));
}

errc sender::send(const std::string& key, const std::string& text) {
  outgoing_message content;
  content.data = text;
  return by_->send(key, std::move(content));
}

std::size_t sender::flush(std::chrono::milliseconds limit) {
  auto left = by_->by().flush(limit);
  return left + by_->by().take_lost();
}

failure client::keys(const region& of, const keys_options& options) {
  if (options.bucket.empty()
      || options.bucket.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghij"
                                          "klmnopqrstuvwxyz0123456789_-")
             != std::string::npos)
    return {errc::invalid_setting,
            "'" + options.bucket + "' is not a valid bucket name",
            "name one that `nats kv ls` shows"};
  if (!of.router())
    return empty_region();
  auto* to = caf::actor_cast<troupe::router*>(of.router());
  to->keep_keys_of(std::make_shared<key_bucket>(
      connection_, options.bucket,
      [to](key_weights all) { (void)to->set_keys(std::move(all)); },
      [to](std::string why) { to->keys_problem(std::move(why)); }));
  return {};
}

} // namespace troupe::nats
