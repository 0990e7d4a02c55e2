#include <troupe/cluster/entity/caller/procedure.hpp>

#include <map>
#include <stdexcept>
#include <utility>

#include <troupe/cluster/call/time_limit.hpp>
#include <troupe/cluster/entity/format/batch.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/format/deferral.hpp>
#include <troupe/cluster/entity/format/transaction_plan.hpp>
#include <troupe/cluster/map/partitioning.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/cluster/user_code.hpp>

namespace troupe::entities {

namespace {

// A partition actor may have run it before any error, so it is never repeated.
bool is_ask(const call& request) {
  return request.to != calls::receiver::entity;
}

/// Lives as long as one of its calls is open.
class procedure_run final : public node_port,
                            public std::enable_shared_from_this<procedure_run> {
  auto as_user_code() {
    return user_code{[this, keys = layout()](user_call& now) {
      now = {.node = environment_.node(),
             .region = request_.region,
             .partition = keys.count > 0 ? keys.partition_for(request_.key) : 0,
             .activity = procedure_activity,
             .key = request_.key,
             .type = request_.type,
             .is_blockable = true};
    }};
  }

public:
  procedure_run(procedure_environment& environment, call&& request,
                unsigned depth)
      : environment_(environment),
        request_(std::move(request)),
        depth_(depth),
        deadline_((request_.began != boot_time{0} ? request_.began
                                                  : environment.steady_now())
                  + request_.timeout) {}

  ~procedure_run() override {
    finish({errc::handler_failed, {}, awaits_foreign_call});
  }

  // A key that was used for another request must fail before any call runs.
  void begin() {
    auto run = [this](const outcome& claim) {
      if (depth_ == 0) {
        request_.avoids_undo = !claim.type.starts_with(undo_allowed_type);
        request_.release = release_in_claim(claim.type);
      }
      if (environment_.steady_now() >= deadline_)
        return finish({errc::expired, {}, why_too_late(errc::expired)});
      auto running = as_user_code();
      if (environment_.is_blocked())
        return finish({errc::handler_failed, {}, blocked_message_text});
      frame_ = request_.procedure(*this, request_.payload);
    };
    // A procedure that calls this one may depend on the same replies again.
    if (is_builtin(request_) || (request_.is_read_only && depth_ == 0))
      request_.idempotency_key.clear();
    if (depth_ > 0 || request_.idempotency_key.empty())
      return run({.type = claim_reply_type(environment_.cluster_release())});
    send({.kind = item_kind::control,
          .region = request_.region,
          .key = request_.key,
          .type = claim_type,
          .done = run,
          .trace = request_.trace});
  }

  std::string_view region() const override { return request_.region; }
  const std::string& key() const override { return request_.key; }
  const trace_context& trace() const override { return request_.trace; }
  key_layout layout() const override {
    return environment_.layout_of(request_.region);
  }

  std::shared_ptr<procedure_environment> environment() override {
    return {shared_from_this(), &environment_};
  }
  std::chrono::nanoseconds deadline() const override { return deadline_; }

  wall_time now() const override { return environment_.wall_now(); }
  std::uint32_t release() const override { return request_.release; }
  std::optional<std::chrono::milliseconds> time_left() const override {
    return time_limit{.deadline = deadline_}.left(environment_.steady_now());
  }
  bool avoids_undo() const override { return request_.avoids_undo; }

  void finish(const outcome& result) override {
    if (result.code == errc::none)
      for (auto& text : unexamined_rejections(request_.type))
        environment_.report_mistake(request_.region, text);
    if (auto done = std::exchange(request_.done, nullptr))
      done(result);
  }
  void abandon(std::string_view why) override {
    finish({errc::handler_failed, {}, why});
  }

  errc start(call&& inner) override {
    if (inner.to == calls::receiver::effect)
      throw impossible_call{"only a job can await an effect"};
    adopt(inner);
    inner.avoids_undo = request_.avoids_undo;
    inner.release = request_.release;
    inner.permit = request_.permit;
    inner.chain = request_.chain;
    if (!is_builtin(request_) && !is_builtin(inner))
      ++calls_;
    if (!inner.done) // a `tell`
      return environment_.submit(std::move(inner), depth_ + 1);
    send(std::move(inner));
    return errc::none;
  }

private:
  using call_ptr = std::shared_ptr<const call>;

  void send(call&& inner) {
    if (!request_.idempotency_key.empty() && !is_ask(inner)) {
      inner.idempotency_key = joined_fields(
          is_temporary_key(request_.idempotency_key) ? 't' : 'p',
          request_.region, request_.key, request_.type,
          request_.idempotency_key,
          ++ordinals_[joined_fields(inner.region, inner.key, inner.type)]);
      inner.fingerprint = request_.fingerprint;
    }
    attempt(std::make_shared<const call>(std::move(inner)), 1);
  }

  void attempt(const call_ptr& inner, unsigned number) {
    if (!request_.done)
      return;
    if (request_.permit && !(*request_.permit)(*inner))
      return finish(is_not_permitted);
    auto copy = *inner;
    copy.timeout = std::chrono::ceil<std::chrono::milliseconds>(
        deadline_ - environment_.steady_now());
    if (copy.is_optional)
      copy.timeout = std::min<std::chrono::milliseconds>(
          copy.timeout / 2, std::chrono::seconds{3});
    copy.done = [self = shared_from_this(), inner, number](auto& result) {
      self->completed(inner, number, result);
    };
    environment_.submit(std::move(copy), depth_ + 1);
  }

  void completed(const call_ptr& inner, unsigned number,
                 const outcome& result) {
    if (!request_.done)
      return;
    bool is_missed = inner->is_optional
                     && code_after(result.code) == errc::outcome_unknown
                     && result.bytes != is_being_split.bytes;
    if (result.code == errc::none || result.code == errc::rejected
        || is_missed) {
      auto running = as_user_code();
      return pass_on(*inner, result);
    }
    auto pause = backoff(number, std::chrono::milliseconds{10},
                         std::chrono::milliseconds{500});
    if (result.code == errc::overloaded && !is_ask(*inner)
        && environment_.steady_now() + pause < deadline_)
      return environment_.after(pause,
                                [self = shared_from_this(), inner, number] {
                                  self->attempt(inner, number + 1);
                                });
    if (calls_ == 0 || (request_.permit && result.bytes == reply_is_erased))
      return finish(result);
    // The caller's right to see an exception is checked for one region only.
    bool is_hidden =
        result.code == errc::handler_failed && inner->region != request_.region;
    std::string cause{is_hidden ? "see the log of its owner" : result.bytes};
    bool is_only_call = calls_ == 1 && !is_builtin(*inner) && !is_ask(*inner);
    finish({is_only_call || request_.is_read_only ? result.code
                                                  : code_after(result.code),
            {},
            for_people(std::string{inner->type == saga_type ? "a transaction"
                                                            : inner->type}
                       + " to '" + std::string{inner->region}
                       + "' failed: " + cause)});
  }

  // Most codes promise that nothing has happened. That is not true for a
  // procedure that has made other calls.
  static errc code_after(errc inner) {
    switch (inner) {
    case errc::overloaded:
    case errc::expired:
    case errc::deadlock:
    case errc::stopping:
    case errc::moved:
    case errc::outcome_unknown:
      return errc::outcome_unknown;
    default:
      return errc::handler_failed;
    }
  }

  procedure_environment& environment_;
  call request_; // `done` is empty once the procedure has ended
  unsigned depth_;
  std::chrono::nanoseconds deadline_;
  std::uint64_t calls_ = 0; // without scans and finds, which are not recorded
  // By receiver and type, so that the order among receivers does not matter.
  std::map<std::string, std::uint64_t> ordinals_;
  std::shared_ptr<void> frame_;
};

} // namespace

void run_procedure(procedure_environment& environment, call&& request,
                   unsigned depth) {
  if (depth >= procedure_depth_max && !is_builtin(request))
    return request.done({errc::handler_failed,
                         {},
                         "procedures are nested more than "
                             + std::to_string(procedure_depth_max) + " deep"});
  std::make_shared<procedure_run>(environment, std::move(request), depth)
      ->begin();
}

} // namespace troupe::entities
