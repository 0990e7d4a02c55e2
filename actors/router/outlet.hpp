#pragma once

#include <memory>
#include <optional>
#include <string>

#include <caf/message.hpp>
#include <caf/monitorable_actor.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/plane/message/trace_scope.hpp>
#include <troupe/actors/router/asker.hpp>
#include <troupe/cluster/entity/caller/key_watch.hpp>

namespace troupe {

/// Where actors send `(key, payload...)` that is to leave the cluster, as they
/// send to the router of a region. It takes messages in the sender's thread.
/// What a partition sends leaves once all that it rests on is kept, if its
/// lease holds.
///
/// Errors:  as responses to requests.
/// Threads: any number at once.
class outlet : public caf::monitorable_actor {
public:
  struct parcel {
    caf::message what; // (key, payload...)
    /// The same each time when the message of a stream that made a partition
    /// send this is handled again; empty: it was none.
    std::string cause;
    /// Ends when this has got there, or never will. That message counts as done
    /// then, and what it changed is kept.
    std::shared_ptr<void> awaited;
    asker answer;
    /// While a crowded outlet keeps this, the sender begins no message of a
    /// stream. Null: it gets none, or has `awaited`. [INV-FEED-11]
    std::shared_ptr<void> brake{};
    /// If it expires, the sender has withdrawn the message.
    std::optional<std::weak_ptr<const void>> wanted{};
    /// The sender keeps it until the answer, however long that takes.
    bool is_stored = false;
    trace_context trace = current_trace();

    const std::string& key() const { return what.get_as<std::string>(0); }
  };

  using monitorable_actor::monitorable_actor;

  using caf::abstract_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr what, caf::execution_unit* ctx) final;
  const char* name() const override { return "troupe.outlet"; }

  /// The same on each node; see `data_plane::add_outlet`. Empty: a durable
  /// partition does not store its messages to this outlet.
  std::string stable_name;

  /// Sends a request whose cause is already committed, with a stable id.
  void send_committed(caf::mailbox_element& request, std::string id,
                      decltype(parcel::wanted) wanted = {},
                      bool is_stored = false) {
    leave({request.move_content_to_message(),
           std::move(id),
           {},
           asker{request},
           {},
           std::move(wanted),
           is_stored});
  }

protected:
  virtual void leave(parcel what) = 0;
  /// True: a message that a feed's handler sends leaves before that handler's
  /// commit, which waits for it. False: it leaves after the commit.
  virtual bool joins_feeds() const { return true; }
  /// So much waits that feeds should.
  virtual bool is_crowded() { return false; }
  /// A message does not leave. Of a plain one nobody hears that by itself.
  virtual void refuse(asker who, const failure& why);
};

/// Takes the place of the data plane behind a region's router.
class region_gateway : public outlet {
public:
  using outlet::outlet;

  /// As `router::send`. If the `sender_retries`, overload is no dead letter.
  virtual errc send(const caf::message& content, bool sender_retries) = 0;
  /// As `entity_service::watch`.
  virtual std::unique_ptr<entities::key_watch>
  watch(std::string key, entities::watch_callback callback) = 0;
  virtual bool has_subscriptions() const = 0;

private:
  bool joins_feeds() const final { return false; }
};

} // namespace troupe
