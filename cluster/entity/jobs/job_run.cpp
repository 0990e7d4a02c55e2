#include <troupe/cluster/entity/jobs/job_run.hpp>

#include <utility>

#include <troupe/cluster/text.hpp>
#include <troupe/cluster/user_code.hpp>

namespace troupe::entities {

/// One procedure. It lives as long as one of its calls is open.
class job_run::frame final : public procedure_port,
                             public std::enable_shared_from_this<frame> {
public:
  /// The root has no parent and no procedure. It only makes the job's call.
  frame(job_run& run, std::shared_ptr<frame> parent, call&& request, call_id id)
      : run_(run),
        parent_(std::move(parent)),
        request_(std::move(request)),
        id_(id),
        depth_(parent_ ? parent_->depth_ + 1 : 0),
        partition_(parent_ ? run.environment_.locate(
                       target_kind::entity, request_.region, request_.key)
                           : std::nullopt) {}

  std::string_view region() const override { return request_.region; }
  const std::string& key() const override { return request_.key; }
  const trace_context& trace() const override { return request_.trace; }
  wall_time now() const override { return run_.now_; }
  std::uint32_t release() const override { return run_.release_; }

  errc start(call&& inner) override {
    adopt(inner);
    auto kind = joined_fields(id_, inner.region, inner.key, inner.type);
    call_id id{hash_of(joined_fields(kind, ordinals_[hash_of(kind)]++))};
    if (has_ended_)
      return errc::stopping;
    if (auto why = check_limits(inner)) {
      abandon(why.detail);
      return why.code;
    }
    if (!inner.procedure || is_builtin(inner)) {
      run_.asked_[id] = {shared_from_this(), std::move(inner),
                         ++run_.last_order_};
      run_.mark_unsent(id);
    } else if (depth_ >= procedure_depth_max) {
      abandon("procedures are nested more than "
              + std::to_string(procedure_depth_max) + " deep");
    } else {
      run_.tasks_.emplace_back(std::bind_front(
          &frame::begin, std::make_shared<frame>(run_, shared_from_this(),
                                                 std::move(inner), id)));
    }
    return errc::none;
  }

  void resume(const call& inner, const outcome& result) {
    if (!has_ended_ && inner.done)
      run_user_code([&] { pass_on(inner, result); });
  }

  void finish(const outcome& result) override { end(result, false); }
  void abandon(std::string_view why) override {
    end({errc::handler_failed, {}, why}, true);
  }

private:
  void begin() {
    run_user_code([&] {
      if (run_.environment_.is_blocked())
        throw std::runtime_error{blocked_message_text};
      coroutine_ = request_.procedure(*this, request_.payload);
    });
  }

  void run_user_code(auto code) try {
    user_code running{[this](user_call& now) {
      now = {.node = now.node,
             .region = request_.region,
             .partition = partition_.value_or(0),
             .activity = procedure_activity,
             .key = request_.key,
             .type = request_.type,
             .is_blockable = true};
    }};
    code();
  } catch (const std::exception& error) { // of a callback
    finish({errc::handler_failed, {}, for_people(error.what())});
  } catch (...) {
    finish({errc::handler_failed, {}, "an exception without a text"});
  }

  void end(const outcome& result, bool is_hopeless) {
    if (std::exchange(has_ended_, true))
      return;
    ending end{result.code, std::string{result.type}, std::string{result.bytes},
               std::string{request_.region}, is_hopeless};
    auto& node = run_.environment_;
    bool has_failed =
        result.code != errc::none && result.code != errc::rejected;
    if (parent_ && (has_failed || run_.fed_ >= run_.replayed_))
      node.procedure_ended(request_, result, run_.now_ - began_);
    if (result.code == errc::none)
      for (auto& text : unexamined_rejections(request_.type))
        node.report_mistake(text);
    if (has_failed)
      run_.failure_ = run_.failure_.value_or(std::move(end));
    else if (!parent_)
      run_.result_ = std::move(end);
    else
      run_.tasks_.emplace_back([self = shared_from_this(), end] {
        self->parent_->resume(self->request_, {end.code, end.type, end.bytes});
      });
  }

  job_run& run_;
  const std::shared_ptr<frame> parent_;
  const call request_;
  const call_id id_;
  const unsigned depth_;
  const std::optional<partition_id> partition_; // that a crash is blamed on
  const wall_time began_ = run_.now_;
  bool has_ended_ = false;
  // By receiver and type, so that the order among receivers does not matter.
  std::map<std::uint64_t, std::uint64_t> ordinals_;
  std::shared_ptr<void> coroutine_;
};

job_run::job_run(host_environment& environment, call&& request,
                 wall_time started, std::uint64_t finished)
    : environment_(environment),
      replayed_(finished),
      release_(request.release),
      now_(started) {
  auto root = std::make_shared<frame>(
      *this, nullptr, call{.region = request.region}, call_id{});
  request.done = [&root = *root](const outcome& result) {
    if (auto* flag = result.is_examined; flag && *flag)
      **flag = true; // the job's entity gets it
    root.finish(result);
  };
  root->start(std::move(request));
  run_tasks();
}

// A destructor of the program may still use its context.
job_run::~job_run() {
  while (!asked_.empty() || !tasks_.empty()) {
    auto calls = std::exchange(asked_, {});
    auto tasks = std::exchange(tasks_, {});
  }
}

void job_run::feed(const finished_job_call& finished) {
  mark_sent(finished.id);
  auto asked = std::move(asked_.extract(finished.id).mapped());
  ++fed_;
  now_ = finished.at;
  asked.from->resume(asked.request,
                     {finished.code, finished.type, finished.bytes});
  run_tasks();
}

void job_run::run_tasks() {
  for (; !tasks_.empty() && !failure_; tasks_.pop_front())
    tasks_.front()();
  if (!failure_ && !result_ && asked_.empty())
    failure_ = {.code = errc::handler_failed, .bytes = awaits_foreign_call};
}

std::optional<call_id> job_run::next_unsent() const {
  return unsent_.empty() ? std::nullopt
                         : std::optional{unsent_.begin()->second};
}

void job_run::mark_sent(call_id id) {
  if (auto found = asked_.find(id); found != asked_.end())
    unsent_.erase(found->second.order);
}

void job_run::mark_unsent(call_id id) {
  if (auto found = asked_.find(id); found != asked_.end())
    unsent_.emplace(found->second.order, id);
}

} // namespace troupe::entities
