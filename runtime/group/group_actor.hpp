#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/result.hpp>
#include <caf/sec.hpp>
#include <caf/send.hpp>

#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/runtime/group/group.hpp>

namespace troupe::raft {

/// Something that a group_actor is to do on its own thread.
struct group_task {
  std::function<void()> run;
};

/// A group as a CAF actor: a command as a message is answered with its result,
/// a refusal with an error that holds its word and its sentence.
///
///     auto kv = sys.spawn<raft::group_actor<kv_machine>>(group);
///     self->request(kv, 5s, command).then([](const kv::Result& x) { ... });
///
/// Threads: as any event-based actor.
template <machine M>
class group_actor : public caf::event_based_actor {
public:
  group_actor(caf::actor_config& cfg, std::shared_ptr<group<M>> what)
      : caf::event_based_actor(cfg), group_(std::move(what)) {}

  caf::behavior make_behavior() override {
    using command = typename M::command;
    using value = typename M::result;
    return {
        [](group_task& x) { x.run(); },
        [this](const command& what) -> caf::result<value> {
          auto answer = this->template make_response_promise<value>();
          // A promise belongs to its actor's thread. And the group's thread
          // keeps nothing that holds this actor: it could not wait for its own
          // end.
          auto held = std::make_shared<std::pair<caf::actor, decltype(answer)>>(
              this, answer);
          group_->propose(what, [this, held](outcome<value> x) mutable {
            auto box = std::make_shared<outcome<value>>(std::move(x));
            auto task =
                caf::make_message(group_task{[held = std::move(held), box] {
                  if (*box)
                    held->second.deliver(std::move(**box));
                  else
                    held->second.deliver(caf::make_error(
                        caf::sec::runtime_error,
                        std::string{to_string(box->error().why)},
                        box->error().text()));
                }});
            enqueue(caf::make_mailbox_element(nullptr, caf::make_message_id(),
                                              {}, std::move(task)),
                    nullptr);
          });
          return answer;
        },
    };
  }

  // What is sent to it from now on ends on the sender's thread.
  void on_exit() override { group_.reset(); }

  const char* name() const override { return "troupe.group"; }

private:
  std::shared_ptr<group<M>> group_;
};

} // namespace troupe::raft

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::raft::group_task)
