#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <caf/actor.hpp>
#include <google/protobuf/message.h>

#include <troupe/cluster/map/error.hpp>
#include <troupe/runtime/config/result.hpp>
#include <troupe/runtime/nats/stream_mirror.hpp>
#include <troupe/runtime/node.hpp>

namespace troupe {
class outlet_tally;
}

namespace troupe::nats {

class publisher;
struct feed_source;

struct client_options {
  /// Any of them may answer; the others are learnt from it. An entry may be
  /// several, with commas between them.
  std::vector<std::string> servers{"nats://localhost:4222"};
  std::string credentials{}; // a file, as `nsc` writes it
  std::string ca{};          // for tls:// : a file of certificates to trust
  std::string certificate{}; // the same: this client's own
  std::string key{};         // the same: its private key
  /// The JetStream domain of all streams and buckets. Empty: the server's own.
  std::string domain{};
  std::string nkey{};      // the user's public nkey, which begins with U
  std::string nkey_seed{}; // a file with that key's seed
};

struct feed_options {
  /// Empty: messages come as they are published, each to one of the nodes, at
  /// most once. Who waits for a reply gets the partition's answer.
  std::string stream{};
  /// Which token of a subject is the key: "orders.{{key}}". At the end it may
  /// span several. Without `{{key}}` it is in the header `troupe-key`.
  std::string subject{};
  /// The protobuf type of the messages, unless the header `troupe-type` names
  /// one. Without any the handler gets the bytes as a std::string.
  std::string type{};
  /// Where the very first reader begins: with what is published from then on,
  /// or with the first message that the stream has.
  bool only_new = false;
  std::uint32_t tries = 5;              // of a message, before people are told
  std::size_t window_messages = 16384;  // in the reader's memory
  std::size_t window_bytes = 64u << 20; // the same
  /// A subject of another stream, for messages that have failed `tries` times:
  /// they are stored there, with the reason in the header `troupe-error`, and
  /// their partitions go on. Empty: the partition waits.
  std::string failed{};
  /// A partition that starts without its state, after a crash or for want of an
  /// `on_save`, first gets all messages that the stream still has: the stream
  /// is the region's log. Not for work queues, which keep none.
  bool replay = false;
};

struct outlet_options {
  /// Where messages go, with their key in it: "shipped.{{key}}". Bytes that a
  /// subject cannot have become `%2A`. Without `{{key}}` it goes into the
  /// header `troupe-key`.
  std::string subject{};
  /// Instead of protobuf's own form. Bytes of strings that are not UTF-8 become
  /// U+FFFD, extensions are left out, and a group of proto2 is refused.
  bool json = false;
  /// So long a message is sent again until a stream has it. Then it is given
  /// up, which only requests hear of. Of a durable region that handles a feed's
  /// message none is: the partition waits. What a stream refuses for good is
  /// given up at once, whoever sends it.
  std::chrono::milliseconds patience = std::chrono::seconds{30};
  /// Of the region that reads it: `{{partition}}` in the subject becomes the
  /// number of the key's partition, for processes that run one each.
  std::uint32_t partitions = 0;
};

struct keys_options {
  /// A bucket with an entry for each key. Its value is the key's weight, a
  /// number; none: 1.
  std::string bucket{};
};

/// Sends messages to streams from any thread, in order for each key.
///
/// Errors:  those of `send`; the log says what is lost later.
/// Threads: any. Good as long as its client.
class sender {
public:
  /// `none`: it is on its way, and goes again until a stream has it.
  /// `overloaded`: 4,000 are not stored yet.
  errc send(const std::string& key, const google::protobuf::Message& what);
  errc send(const std::string& key, const std::string& text);
  /// Waits for all that was sent. Returns how many messages no stream has, with
  /// those that were given up since the last call.
  std::size_t flush(std::chrono::milliseconds limit);

private:
  friend class client;
  explicit sender(std::shared_ptr<class letter_writer> by)
      : by_(std::move(by)) {}

  std::shared_ptr<class letter_writer> by_;
};

/// A connection to NATS. Feeds are streams that bring their messages to a
/// region as if an actor had sent them: the handler's answer acknowledges a
/// message, and after an error it comes again. Outlets take messages to
/// streams.
///
/// Errors:  `feed` and `outlet` refuse what makes no sense. That there is no
///          server, or no stream, is no error: it is looked for until it is
///          there.
/// Threads: any. The end of it waits up to five seconds for what outlets have
///          taken: so let it end after the node has stopped.
class client {
public:
  explicit client(client_options options = {});
  ~client();
  client(client&&) noexcept;
  client& operator=(client&&) noexcept;

  /// On every node that hosts the region, as `spawn_region`: one of them reads.
  [[nodiscard]] failure feed(node& by, const region& to, feed_options options);

  /// Takes `(key, message)` from any actor, as a region's router does: a
  /// protobuf message, or a std::string that is sent as it is. Requests are
  /// answered with nothing once a stream has the message.
  [[nodiscard]] basic_result<caf::actor, failure>
  outlet(node& by, outlet_options options);

  /// The same for a program without a node.
  [[nodiscard]] basic_result<sender, failure>
  publisher(const outlet_options& options);

  /// A function for `node::mirror`, which publishes entities' states to a
  /// stream. It ignores the option `patience`, and may outlive this client.
  [[nodiscard]] basic_result<stream_mirror, failure>
  mirror(const outlet_options& options);

  /// Has the region's keys named by a bucket, as by region::set_keys. On every
  /// node that hosts the region. A second call replaces the first.
  [[nodiscard]] failure keys(const region& of, const keys_options& options);

private:
  feed_source source_of(const region& to, feed_options options) const;
  std::string reader_of(const region& to, const feed_options& options) const;
  failure feed_from_queue(node& by, const region& to, feed_options options);
  std::shared_ptr<nats::publisher>
  open_publisher(std::shared_ptr<outlet_tally> tally);

  std::shared_ptr<class connection> connection_;
  std::vector<std::shared_ptr<nats::publisher>> publishers_;
};

} // namespace troupe::nats
